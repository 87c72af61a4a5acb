// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.file.Path;
import java.util.Map;

/** A model in plain ONNX Runtime on one thread. It sets the pace of {@link CrowdedRow}. */
final class ReferenceLoop implements AutoCloseable {
  private final OrtSession session;

  /** Loads a model. */
  ReferenceLoop(Path model) throws IOException {
    OrtEnvironment environment =
        OrtEnvironment.getEnvironment(OrtLoggingLevel.ORT_LOGGING_LEVEL_ERROR);
    try (OrtSession.SessionOptions options = new OrtSession.SessionOptions()) {
      options.setIntraOpNumThreads(1);
      options.setInterOpNumThreads(1);
      options.addConfigEntry("session.intra_op.allow_spinning", "0");
      options.setCPUArenaAllocator(false);
      session = environment.createSession(model.toString(), options);
    } catch (OrtException e) {
      throw new IOException("ONNX Runtime cannot load " + model, e);
    }
  }

  /** Runs a request once, on the calling thread. */
  void runOnce(ModelInferRequest request) throws IOException {
    FloatBuffer row =
        request
            .getRawInputContents(0)
            .asReadOnlyByteBuffer()
            .order(ByteOrder.LITTLE_ENDIAN)
            .asFloatBuffer();
    long[] shape = {1, row.remaining()};
    try (OnnxTensor input = OnnxTensor.createTensor(OrtEnvironment.getEnvironment(), row, shape)) {
      session.run(Map.of(OnnxWriter.INPUT, input)).close();
    } catch (OrtException e) {
      throw new IOException("ONNX Runtime failed", e);
    }
  }

  @Override
  public void close() {
    try {
      session.close();
    } catch (OrtException e) {
      throw new IllegalStateException(e);
    }
  }
}
