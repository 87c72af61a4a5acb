// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import io.rhizome.node.executor.Tensor;
import io.rhizome.store.TensorSpec;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Lets a request name an output after the method of scikit-learn, as MLServer's clients do. */
public final class MethodOutputs {
  private static final Map<String, String> METHODS =
      Map.of(
          "label",
          "predict",
          "prediction",
          "predict",
          "probabilities",
          "predict_proba",
          "features",
          "transform");

  /** The first output of a predicting model of tables, from a push, skl2onnx or onnxmltools. */
  private static final Pattern PREDICTION =
      Pattern.compile("(output_)*(label|prediction)|variable");

  private MethodOutputs() {}

  public static boolean isPrediction(String output) {
    return PREDICTION.matcher(output).matches();
  }

  /** Returns the outputs under both of their names. */
  public static List<TensorSpec> declare(List<TensorSpec> outputs) {
    List<TensorSpec> all = new ArrayList<>(outputs);
    for (TensorSpec output : outputs) {
      String method = METHODS.get(output.name());
      if (method != null) {
        all.add(new TensorSpec(method, output.datatype(), output.shape()));
      }
    }
    return all;
  }

  /** Adds the outputs that are wanted under a method's name. */
  public static List<Tensor> add(List<Tensor> outputs, List<String> wanted) {
    List<Tensor> all = new ArrayList<>(outputs);
    for (Tensor output : outputs) {
      String method = METHODS.get(output.name());
      if (method != null && wanted.contains(method)) {
        all.add(
            new Tensor(
                method,
                output.datatype(),
                output.shape(),
                output.data().duplicate().order(ByteOrder.LITTLE_ENDIAN)));
      }
    }
    return all;
  }
}
