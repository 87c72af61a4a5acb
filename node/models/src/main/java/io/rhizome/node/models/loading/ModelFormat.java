// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

/** The kinds of file that models come in. Nodes run the first three. */
public enum ModelFormat {
  ONNX("an ONNX file"),
  GGUF("a GGUF file"),
  TORCHSCRIPT("a TorchScript file"),
  EXPORTED_PROGRAM("a torch.export archive"),
  PICKLE("a pickled Python object"),
  XGBOOST("an XGBoost model"),
  LIGHTGBM("a LightGBM model"),
  TORCHSERVE("a TorchServe archive"),
  TORCH_CHECKPOINT("a PyTorch checkpoint (a state_dict or a pickled module)"),
  SAFETENSORS("a file of weights (safetensors)"),
  TENSORFLOW("a model of TensorFlow or Keras"),
  OTHER("not a model of a known format");

  /** Names the way for all models that can be neither run nor converted. */
  public static final String ATTACH =
      "Nodes run no Python; serve the model with KServe or MLServer, and attach that: `rhizome engine add URL`";

  private final String description;

  ModelFormat(String description) {
    this.description = description;
  }

  /** Completes the sentence "The file is ...". */
  public String description() {
    return description;
  }

  /** Says what to do with such a file if it was handed to a node. */
  String remedy() {
    return switch (this) {
      case TORCH_CHECKPOINT, SAFETENSORS ->
          "it lacks the network's code. Push its Hugging Face folder, or a .pt2 file of torch.export.save. For a YOLO model, push the file of `yolo export format=onnx`. "
              + ATTACH;
      case TENSORFLOW -> "export it to ONNX with its own tools. " + ATTACH;
      case OTHER ->
          "`rhizome model push` takes ONNX, GGUF, TorchScript, .pt2, .mar, scikit-learn, XGBoost and LightGBM. "
              + ATTACH;
      default -> "pass it to `rhizome model push`, which converts it";
    };
  }
}
