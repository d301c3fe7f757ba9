package study

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"commitlab/bench/pace"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
)

// ratios validates and returns the ratios that the study file requests. Each must refer to a
// planned scenario and configuration, and to a metric that the scenario measures.
func (s Spec) ratios(cells []result.Cell) ([]result.Ratio, error) {
	var all []result.Ratio
	var errs []error
	for i, r := range s.Ratios {
		for _, c := range []CellMetricSpec{r.Of, r.To} {
			if c == (CellMetricSpec{}) && (r.Plus > 0 || r.PlusBytes > 0) {
				continue // the denominator is Plus alone; Study.Validate rejects an empty Of
			}
			if err := c.check(cells); err != nil {
				errs = append(errs, fmt.Errorf("ratios[%d]: %w", i, err))
			}
		}
		for _, bound := range []float64{r.AtLeast, r.AtMost} {
			if !(bound >= 0 && bound <= math.MaxFloat64) {
				errs = append(errs, fmt.Errorf("ratios[%d]: atLeast and atMost: got %g, want a finite number, 0 or more", i, bound))
			}
		}
		all = append(all, result.Ratio{
			Name: r.Name, Of: result.CellMetric(r.Of), To: result.CellMetric(r.To), PlusNs: int64(r.Plus), PlusBytes: int64(r.PlusBytes),
			AtLeast: r.AtLeast, AtMost: r.AtMost, Note: r.Note,
		})
	}
	return all, errors.Join(errs...)
}

func (c CellMetricSpec) check(cells []result.Cell) error {
	i := slices.IndexFunc(cells, func(cell result.Cell) bool { return cell.Name == c.Cell })
	if i < 0 {
		var names []string
		for _, cell := range cells {
			names = append(names, cell.Name)
		}
		return fmt.Errorf("cell %q does not exist; want one of %v", c.Cell, names)
	}
	m, err := result.ParseMetric(c.Metric)
	if err != nil {
		return err
	}
	if b := specOf(cells[i]).Broker; b != nil {
		if err := checkBrokerMetric(*b, m); err != nil {
			return err
		}
	}
	found, err := scenario.Find(cells[i].Scenario)
	phase := m.Phase()
	if phase != "" {
		m.Op, _, _ = result.StageOf(m.Op)
	}
	switch {
	case err != nil:
		return err
	case m.Op == "": // the hiccup metric exists in every cell
		return nil
	case phase != "" && found.Name != result.BrokerScenario:
		return fmt.Errorf("metric %s: scenario %s has no phases; only the scenario %s has them", c.Metric, found.Name, result.BrokerScenario)
	case m.Op == phase: // not a latency
		return nil
	case found.Name == result.BrokerScenario && m.Op != found.Ops[0] && m.Statistic != "" && m.Kind != result.Response:
		return fmt.Errorf("metric %s: scenario %s measures only the response time of operations other than %s", c.Metric, found.Name, found.Ops[0])
	case !slices.Contains(found.Ops, m.Op):
		return fmt.Errorf("metric %s: scenario %s does not measure the operation %s; it measures %v", c.Metric, found.Name, m.Op, found.Ops)
	case (m.Kind == result.Own || m.Kind == result.Sojourn) && m.Op != found.Ops[0]:
		return fmt.Errorf("metric %s: scenario %s measures %s time only for the operation %s", c.Metric, found.Name, m.Kind, found.Ops[0])
	case m.Kind == result.Sojourn && cells[i].Pace == pace.Closed{}.String():
		return fmt.Errorf("metric %s: cell %s runs in a closed loop, and sojourn time needs a scheduled rate", c.Metric, c.Cell)
	case m.Statistic == "" && m.Op != found.Ops[0]:
		return fmt.Errorf("metric %s: %s is measured in scenario %s only for the operation %s", c.Metric, m.Kind, found.Name, found.Ops[0])
	}
	return nil
}
