<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <id>linux-aarch64</id>
  <formats>
    <format>tar.gz</format>
  </formats>
  <baseDirectory>rhizome-${project.version}</baseDirectory>
  <componentDescriptors>
    <componentDescriptor>src/main/dist/archive-common.xml</componentDescriptor>
  </componentDescriptors>
  <files>
    <file>
      <source>${project.build.directory}/natives/pytorch-native-cpu-${pytorch.version}-linux-aarch64.jar</source>
      <outputDirectory>lib</outputDirectory>
    </file>
  </files>
</assembly>
