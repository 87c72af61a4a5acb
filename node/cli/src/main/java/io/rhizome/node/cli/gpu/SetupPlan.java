// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.gpu;

import io.rhizome.node.executor.devices.GpuLibrary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The libraries that a machine needs. Pure.
 *
 * @param downloads the archives of those libraries
 * @param notes the reasons why a format gets none
 */
record SetupPlan(List<Download> downloads, List<String> notes) {
  /**
   * Plans a setup.
   *
   * @param cuda true to use CUDA, if it is published for the platform
   * @param formats the names of the engines to set up
   */
  static SetupPlan of(
      List<Download> pinned, String platform, boolean cuda, Collection<String> formats) {
    List<Download> published =
        pinned.stream().filter(each -> each.platform().equals(platform)).toList();
    if (published.isEmpty()) {
      throw new IllegalArgumentException(
          "no GPU libraries are known for the platform '%s'; the platforms are %s"
              .formatted(platform, pinned.stream().map(Download::platform).distinct().toList()));
    }
    boolean withCuda = cuda && has(published, GpuLibrary.CUDA);
    Set<GpuLibrary> libraries = EnumSet.noneOf(GpuLibrary.class);
    List<String> notes = new ArrayList<>();
    if (formats.contains("onnx")) {
      libraries.addAll(
          withCuda
              ? List.of(GpuLibrary.CUDA, GpuLibrary.ONNX_CUDA)
              : List.of(GpuLibrary.ONNX_WEBGPU));
    }
    if (formats.contains("pytorch") && withCuda) {
      libraries.addAll(List.of(GpuLibrary.CUDA, GpuLibrary.PYTORCH_CUDA));
    } else if (formats.contains("pytorch")) {
      notes.add("TorchScript stays on the CPU: it needs an NVIDIA card on linux-x86_64");
    }
    if (formats.contains("gguf") && has(published, GpuLibrary.LLAMA)) {
      libraries.add(GpuLibrary.LLAMA);
    } else if (formats.contains("gguf")) {
      notes.add(
          "for GGUF, put a llama-server that is built for this GPU on the PATH"
              + (platform.startsWith("macos") ? ", as `brew install llama.cpp` does" : ""));
    }
    return new SetupPlan(
        published.stream().filter(each -> libraries.contains(each.library())).toList(), notes);
  }

  private static boolean has(List<Download> downloads, GpuLibrary library) {
    return downloads.stream().anyMatch(each -> each.library() == library);
  }

  List<GpuLibrary> libraries() {
    return downloads.stream().map(Download::library).distinct().sorted().toList();
  }

  List<Download> downloadsOf(GpuLibrary library) {
    return downloads.stream().filter(each -> each.library() == library).toList();
  }
}
