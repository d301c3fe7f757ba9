# Runs one study on three nodes of a Kubernetes cluster, with a third of the blocks on each. Build
# the image from Containerfile. The volume claim "results" must be writable by all nodes.
# Afterwards, run `report /results/*` to combine the shards into one report.
apiVersion: batch/v1
kind: Job
metadata:
  name: study
spec:
  completionMode: Indexed
  completions: 3 # must match --shard
  parallelism: 3
  backoffLimitPerIndex: 2
  template:
    metadata:
      labels: {app: study}
    spec:
      restartPolicy: Never
      affinity: # one pod per node
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {app: study}}
      containers:
        - name: loadgen
          image: commitlab
          args: [study, quick, --quiet, --shard, auto/3, --resume, --dir, /store, --out, /results]
          volumeMounts:
            - {name: store, mountPath: /store}
            - {name: results, mountPath: /results}
      volumes:
        - name: store # the disk that is measured
          emptyDir: {}
        - name: results
          persistentVolumeClaim: {claimName: results}
