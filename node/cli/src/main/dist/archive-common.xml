<?xml version="1.0" encoding="UTF-8"?>
<!-- Contents shared by the archives of both architectures: everything but libtorch. -->
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0"
           xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <files>
    <file>
      <source>src/main/dist/bin/rhizome</source>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </file>
    <file>
      <source>${project.build.directory}/bouncycastle-${bouncycastle.version}-unsigned.jar</source>
      <outputDirectory>lib</outputDirectory>
    </file>
    <file>
      <source>../../LICENSE</source>
      <outputDirectory>.</outputDirectory>
    </file>
    <file>
      <source>../../deploy/systemd/rhizome@.service</source>
      <outputDirectory>systemd</outputDirectory>
    </file>
    <file>
      <source>../../deploy/systemd/gpu.conf</source>
      <outputDirectory>systemd</outputDirectory>
    </file>
  </files>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <scope>runtime</scope>
      <excludes>
        <exclude>ai.djl.pytorch:pytorch-native-cpu</exclude>
        <exclude>org.bouncycastle:*</exclude>
      </excludes>
    </dependencySet>
  </dependencySets>
</component>
