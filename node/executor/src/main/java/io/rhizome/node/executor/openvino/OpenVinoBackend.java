// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.backend.Backend;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.backend.OnnxBackend;
import io.rhizome.node.executor.backend.SecondRuntime;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The backend for ONNX files on a machine that has OpenVINO beside ONNX Runtime. */
public record OpenVinoBackend(OnnxBackend reference, OpenVino openVino, Supplier<List<Gpu>> gpus)
    implements Backend {

  @Override
  public String name() {
    return reference.name();
  }

  @Override
  public void start() throws InferenceException {
    reference.start();
  }

  @Override
  public GpuUse gpuUse() {
    return reference.gpuUse();
  }

  @Override
  public String gpuObstacle(Gpu gpu) {
    return gpu.isOfOpenVino() ? "" : reference.gpuObstacle(gpu);
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    List<Gpu> all = gpus.get();
    return device.isGpu() && device.gpu() < all.size() && all.get(device.gpu()).isOfOpenVino()
        ? openVino.loadOn(all.get(device.gpu()).access().openVinoDevice(), manifest, directory)
        : reference.load(manifest, directory, device);
  }

  @Override
  public Optional<SecondRuntime> secondRuntime() {
    return Optional.of(openVino);
  }

  @Override
  public void close() {
    reference.close();
  }
}
