<?xml version="1.0" encoding="UTF-8"?>
<!-- The Chronicle Queue peer. run.sh builds and starts it. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>commitlab</groupId>
    <artifactId>java-peer</artifactId>
    <version>1</version>
    <relativePath>../java</relativePath>
  </parent>
  <artifactId>chronicle-peer</artifactId>

  <dependencies>
    <dependency>
      <groupId>net.openhft</groupId>
      <artifactId>chronicle-queue</artifactId>
      <!-- According to its sources, the pretoucher moves to the commercial edition in 5.24. -->
      <version>5.23.37</version>
      <exclusions>
        <!-- This module would send usage statistics over the network. -->
        <exclusion>
          <groupId>net.openhft</groupId>
          <artifactId>chronicle-analytics</artifactId>
        </exclusion>
        <exclusion>
          <groupId>net.openhft</groupId>
          <artifactId>affinity</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>net.openhft</groupId>
      <artifactId>affinity</artifactId>
      <!-- chronicle-queue asks for 3.23ea1, which needs a snapshot missing from Maven Central. -->
      <version>3.23.3</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
