// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.executor.devices.CudaSupport;
import io.rhizome.node.executor.devices.GpuLibrary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The libraries that a machine needs. Pure.
 *
 * @param downloads the archives of those libraries
 * @param notes the reasons why a format gets none
 */
record SetupPlan(List<Download> downloads, List<String> notes) {
  /** The oldest driver for CUDA 12. */
  private static final int OLDEST_DRIVER = 525;

  // The major compute capabilities for which the pinned builds have code.
  private static final int OLDEST_ONNX_CARD = 6;
  private static final int OLDEST_PYTORCH_CARD = 5;
  private static final int NEWEST_PYTORCH_CARD = 9;

  /**
   * Plans a setup.
   *
   * @param cuda true to use CUDA, if it is published for the platform
   * @param support the driver and cards on which CUDA must run
   * @param formats the names of the engines to set up
   */
  static SetupPlan of(
      List<Download> pinned,
      String platform,
      boolean cuda,
      CudaSupport support,
      Collection<String> formats) {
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
    if (withCuda && support.driver() > 0 && support.driver() < OLDEST_DRIVER) {
      withCuda = false;
      notes.add(
          "CUDA is left out: NVIDIA's driver has version %d; install %d or newer, and run the setup again"
              .formatted(support.driver(), OLDEST_DRIVER));
    }
    if (formats.contains("onnx")
        && withCuda
        && support.hasNoCardBetween(OLDEST_ONNX_CARD, Integer.MAX_VALUE)) {
      libraries.add(GpuLibrary.ONNX_WEBGPU);
      notes.add(
          "ONNX uses WebGPU: its build for CUDA needs compute capability %d, and the card has %d"
              .formatted(OLDEST_ONNX_CARD, support.capabilities().get(0)));
    } else if (formats.contains("onnx")) {
      libraries.addAll(
          withCuda
              ? List.of(GpuLibrary.CUDA, GpuLibrary.ONNX_CUDA)
              : List.of(GpuLibrary.ONNX_WEBGPU));
    }
    if (formats.contains("pytorch")
        && withCuda
        && support.hasNoCardBetween(OLDEST_PYTORCH_CARD, NEWEST_PYTORCH_CARD)) {
      notes.add(
          "PyTorch is left out: its build needs compute capability %d to %d, and the card has %d; for TorchScript, set PYTORCH_LIBRARY_PATH to a build for this card, such as cu128 for an RTX 50"
              .formatted(OLDEST_PYTORCH_CARD, NEWEST_PYTORCH_CARD, support.capabilities().get(0)));
    } else if (formats.contains("pytorch") && withCuda) {
      libraries.addAll(List.of(GpuLibrary.CUDA, GpuLibrary.PYTORCH_CUDA));
    } else if (formats.contains("pytorch")) {
      notes.add("TorchScript stays on the CPU: it needs CUDA and an NVIDIA card on linux-x86_64");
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

  /** Returns the plan with OpenVINO for ONNX files, in place of WebGPU. */
  SetupPlan withOpenVino(List<Download> pinned, String platform) {
    List<Download> openVino =
        pinned.stream()
            .filter(
                each -> each.library() == GpuLibrary.OPENVINO && each.platform().equals(platform))
            .toList();
    if (openVino.isEmpty()) {
      throw new IllegalArgumentException(
          "--for intel needs the platform linux-x86_64, not " + platform + "; give --for any");
    }
    return new SetupPlan(
        Stream.concat(
                openVino.stream(),
                downloads.stream().filter(each -> each.library() != GpuLibrary.ONNX_WEBGPU))
            .toList(),
        notes);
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
