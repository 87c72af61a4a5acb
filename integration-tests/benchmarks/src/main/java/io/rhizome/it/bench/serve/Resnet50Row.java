// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** The speed of an image model. */
final class Resnet50Row implements ServeRow {
  private static final int VALUES = 3 * RandomModels.IMAGE_SIDE * RandomModels.IMAGE_SIDE;

  @Override
  public String name() {
    return "resnet50";
  }

  @Override
  public List<String> method(Scale scale) {
    List<String> lines = new ArrayList<>();
    lines.add("ResNet-50 with random weights, written by this benchmark; one image, as FP32;");
    lines.addAll(SpeedComparison.method(scale));
    return lines;
  }

  @Override
  public Readings run(ServeMesh mesh, Scale scale) throws IOException, InterruptedException {
    Path file = mesh.directory().resolve("resnet50.onnx");
    RandomModels.writeResnet50(file);
    mesh.operate("model", "push", file.toString(), "--name", name());
    Readings readings = new Readings();
    try (ReferenceLoop reference = new ReferenceLoop(file)) {
      SpeedComparison speed = new SpeedComparison(mesh, reference, request(), scale);
      speed.warmUp();
      speed.measureBatchGain(readings);
      speed.measureCpu(readings);
    }
    return readings;
  }

  private ModelInferRequest request() {
    ByteBuffer pixels = ByteBuffer.allocate(VALUES * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    Random random = new Random(1);
    for (int i = 0; i < VALUES; i++) {
      pixels.putFloat((float) random.nextGaussian());
    }
    return RandomModels.request(
        name(), pixels.flip(), 3, RandomModels.IMAGE_SIDE, RandomModels.IMAGE_SIDE);
  }
}
