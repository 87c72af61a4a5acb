// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import ai.onnxruntime.OnnxJavaType;
import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The best that ONNX Runtime's Java API does with a model on this machine: it runs the same tensors
 * again and again, one thread for each call, with a node's session options.
 */
public final class ReferenceLoop implements AutoCloseable {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  private final OrtSession session;

  /** Loads a model. */
  public ReferenceLoop(Path model) throws IOException {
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

  /**
   * The result of one measurement window.
   *
   * @param rowsPerSecond the throughput of all threads
   * @param cpuMillis the CPU time per row
   */
  public record Speed(double rowsPerSecond, double cpuMillis) {}

  /**
   * Repeats a request for the given time.
   *
   * @param rows how many copies of the request a call has
   * @param threads how many calls run at once
   */
  public Speed run(ModelInferRequest request, int rows, int threads, Duration time)
      throws IOException, InterruptedException {
    ExecutorService workers = Executors.newFixedThreadPool(threads);
    try {
      List<Future<Speed>> loops = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        loops.add(workers.submit(() -> loop(request, rows, time)));
      }
      double perSecond = 0;
      double cpuMillis = 0;
      for (Future<Speed> loop : loops) {
        perSecond += loop.get().rowsPerSecond();
        cpuMillis += loop.get().cpuMillis() / threads;
      }
      return new Speed(perSecond, cpuMillis);
    } catch (ExecutionException e) {
      throw new IOException("ONNX Runtime's own loop failed", e.getCause());
    } finally {
      // After a failure, calls of other threads still use the session, which is closed next.
      workers.shutdown();
      var unused = workers.awaitTermination(2 * time.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** Runs a request once, on the calling thread. */
  void runOnce(ModelInferRequest request) throws IOException {
    Map<String, OnnxTensor> inputs = Map.of();
    try {
      inputs = tensors(request, 1);
      session.run(inputs).close();
    } catch (OrtException e) {
      throw new IOException("ONNX Runtime failed", e);
    } finally {
      inputs.values().forEach(OnnxTensor::close);
    }
  }

  private Speed loop(ModelInferRequest request, int rows, Duration time) throws OrtException {
    Map<String, OnnxTensor> inputs = tensors(request, rows);
    try {
      session.run(inputs).close();
      int calls = 0;
      long cpu = THREADS.getCurrentThreadCpuTime();
      long start = System.nanoTime();
      long took = 0;
      while (took < time.toNanos()) {
        session.run(inputs).close();
        calls++;
        took = System.nanoTime() - start;
      }
      cpu = THREADS.getCurrentThreadCpuTime() - cpu;
      double all = (double) rows * calls;
      return new Speed(all * 1e9 / took, cpu / 1e6 / all);
    } finally {
      inputs.values().forEach(OnnxTensor::close);
    }
  }

  /** The tensors of a request with one row, repeated. */
  private static Map<String, OnnxTensor> tensors(ModelInferRequest request, int rows)
      throws OrtException {
    Map<String, OnnxTensor> tensors = new LinkedHashMap<>();
    for (int i = 0; i < request.getInputsCount(); i++) {
      ModelInferRequest.InferInputTensor input = request.getInputs(i);
      ByteBuffer row = request.getRawInputContents(i).asReadOnlyByteBuffer();
      ByteBuffer data =
          ByteBuffer.allocateDirect(rows * row.remaining()).order(ByteOrder.nativeOrder());
      for (int j = 0; j < rows; j++) {
        data.put(row.duplicate());
      }
      long[] shape = input.getShapeList().stream().mapToLong(Long::longValue).toArray();
      shape[0] = rows;
      OnnxJavaType type =
          input.getDatatype().equals("INT64") ? OnnxJavaType.INT64 : OnnxJavaType.FLOAT;
      tensors.put(
          input.getName(),
          OnnxTensor.createTensor(OrtEnvironment.getEnvironment(), data.flip(), shape, type));
    }
    return tensors;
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
