// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which frames of a JVM's crash file count against OpenVINO. */
class OpenVinoCrashTest {
  private final OpenVino openVino = new OpenVino(Path.of(""), 2);

  @Test
  void ownsItsLibrariesAndGeneratedKernels() {
    assertThat(
            List.of(
                "C  [libopenvino_intel_cpu_plugin.so+0x9a41c2]",
                "C  [libtbb.so.12+0x21f3a]  tbb::detail::r1::wait()+0x1a",
                "C  0x00007f3a5c0de1b4"))
        .allMatch(openVino::ownsFrame);
  }

  @Test
  void ownsNoFrameOfAnotherRuntimeOrOfJava() {
    assertThat(
            List.of(
                "SIGSEGV (0xb) at pc=0x00007f3a5c0de1b4, pid=7, tid=9",
                "C  0x0000000000000000",
                "C  [libonnxruntime.so+0x1]",
                "V  [libjvm.so+0x1]"))
        .noneMatch(openVino::ownsFrame);
  }
}
