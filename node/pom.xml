<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.rhizome</groupId>
    <artifactId>rhizome</artifactId>
    <version>${revision}</version>
  </parent>

  <artifactId>rhizome-node</artifactId>
  <name>Rhizome node</name>
  <packaging>pom</packaging>

  <modules>
    <module>base/text</module>
    <module>protocol</module>
    <module>executor</module>
    <module>client</module>
    <module>base</module>
    <module>mesh</module>
    <module>policy</module>
    <module>models</module>
    <module>serving</module>
    <module>engines</module>
    <module>jobs</module>
    <module>pipelines</module>
    <module>observability</module>
    <module>daemon</module>
    <module>cli</module>
  </modules>
</project>
