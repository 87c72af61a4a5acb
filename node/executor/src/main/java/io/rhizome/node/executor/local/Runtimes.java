// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import com.sun.management.OperatingSystemMXBean;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.EchoBackend;
import io.rhizome.node.executor.backend.GgufBackend;
import io.rhizome.node.executor.backend.LlamaProgram;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.OnnxRuntime;
import io.rhizome.node.executor.backend.TimerBackend;
import io.rhizome.node.executor.backend.TorchBackend;
import io.rhizome.node.executor.devices.GpuDrivers;
import io.rhizome.node.executor.devices.GpuMonitor;
import io.rhizome.node.executor.devices.GpuSource;
import io.rhizome.node.executor.openvino.OpenVino;
import io.rhizome.node.executor.openvino.OpenVinoBackend;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The backends of this machine, and the monitor of the GPUs that they use. */
record Runtimes(List<Backend> backends, GpuMonitor gpus) {
  static Runtimes start(ExecutorConfig config, Map<String, String> environment) {
    LlamaProgram llama = new LlamaProgram(config.llamaServer(), config.gpuLibraries(), environment);
    OnnxRuntime onnx = new OnnxRuntime(config.onnxLibraries(), config.gpuLibraries());
    Optional<OpenVino> openVino =
        OpenVino.find(environment, config.gpuLibraries(), config.workers());
    List<GpuSource> runtimes = new ArrayList<>(List.of(llama, onnx));
    openVino.ifPresent(runtimes::add);
    GpuMonitor gpus =
        GpuMonitor.start(
            new GpuMonitor.Sources(
                GpuDrivers.of(environment),
                runtimes,
                environment.containsKey("CUDA_VISIBLE_DEVICES"),
                () -> system().getTotalMemorySize(),
                Runtimes::freeMainMemory));
    OnnxBackend reference = new OnnxBackend(onnx, gpus::latest, config.workers());
    return new Runtimes(
        List.of(
            new TorchBackend(config.gpuLibraries(), gpus::latest),
            openVino
                .<Backend>map(second -> new OpenVinoBackend(reference, second, gpus::latest))
                .orElse(reference),
            new GgufBackend(llama, gpus::latest),
            new EchoBackend(),
            new TimerBackend()),
        gpus);
  }

  private static long freeMainMemory() {
    long bytes = new FreeMemory().bytes();
    return bytes == Long.MAX_VALUE ? system().getFreeMemorySize() : bytes;
  }

  private static OperatingSystemMXBean system() {
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
  }
}
