// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A model on a GPU. Reports the errors after which CUDA fails every call of this process, such as
 * the assertion that a token id out of range causes.
 *
 * @param onLoss receives CUDA's message
 */
record WatchedGpuModel(LoadedModel model, Consumer<String> onLoss) implements LoadedModel {
  private static final Pattern LASTING_ERROR =
      Pattern.compile(
          "CUDA (error|failure).{0,80}(device-side assert|illegal memory access|illegal instruction"
              + "|misaligned address|unspecified launch failure|uncorrectable ECC error)");

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    return run(inputs, StopSignal.never());
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, StopSignal stop) throws InferenceException {
    try {
      return model.run(inputs, stop);
    } catch (InferenceException | RuntimeException e) {
      // The message for the client is shortened. Its cause has the library's own.
      Matcher error = LASTING_ERROR.matcher(e + "\n" + e.getCause());
      if (error.find()) {
        onLoss.accept(error.group());
      }
      throw e;
    }
  }

  @Override
  public boolean needsWarmUp() {
    return model.needsWarmUp();
  }

  @Override
  public boolean allowsBatching() {
    return model.allowsBatching();
  }

  @Override
  public List<Long> exampleShape(TensorSpec input, long batch, long size) {
    return model.exampleShape(input, batch, size);
  }

  @Override
  public Optional<ModelRuntime> runtime() {
    return model.runtime();
  }

  @Override
  public void close() {
    model.close();
  }
}
