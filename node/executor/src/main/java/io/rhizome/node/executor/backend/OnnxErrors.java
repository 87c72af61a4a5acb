// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OrtException;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.InferenceException.Detail;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts ONNX Runtime exceptions to error codes and one-line messages for clients. */
final class OnnxErrors {
  private static final int MAX_LENGTH = 300;
  private static final Pattern TOO_NEW =
      Pattern.compile(
          "(IR version|Opset):? (\\d+).*(?:max supported IR version:|is till opset) (\\d+)");
  private static final Pattern NO_LOCALE =
      Pattern.compile("Failed to construct locale with name: ?([^:]*)");

  /**
   * The cause of a failed CUDA call, which follows several hundred characters of C++ signatures.
   */
  private static final Pattern CUDA_FAILURE =
      Pattern.compile("(CUDA|CUDNN|CUBLAS|CUFFT|CURAND) failure \\d+: [^;\\n]{0,200}");

  /** The operator that {@code formulas.py} lets fail at a tie. Its index is the row plus one. */
  private static final Pattern TIE = Pattern.compile("(?s)Name:'/refuse_tie\\d*'.*?idx=(\\d{1,9})");

  private OnnxErrors() {}

  /** Converts the failure of a call. An unknown category and a tie lie in the input. */
  static InferenceException ofCall(OrtException e) {
    if (String.valueOf(e.getMessage()).contains("Unknown Category and zeros = 0")) {
      return new InferenceException(
          Code.INVALID_ARGUMENT,
          Detail.UNKNOWN_CATEGORY,
          "an input has an unknown category: send only values that the model was trained with, or train it with OneHotEncoder(handle_unknown=\"ignore\"). %s"
              .formatted(brief(e)),
          e);
    }
    Matcher tie = TIE.matcher(String.valueOf(e.getMessage()));
    if (tie.find()) {
      return new InferenceException(
          Code.INVALID_ARGUMENT,
          Detail.TIED_NEIGHBOURS,
          "row %d: several neighbours with different answers are equally near, and scikit-learn may take any of them; leave that row out, or train with features that tell them apart"
              .formatted(Integer.parseInt(tie.group(1)) - 1),
          e);
    }
    return new InferenceException(code(e, Code.MODEL_FAILED), brief(e), e);
  }

  /** Returns whether a model's StringNormalizer needs a locale that the machine lacks. */
  static boolean lacksLocale(OrtException e) {
    return NO_LOCALE.matcher(String.valueOf(e.getMessage())).find();
  }

  /**
   * {@code OUT_OF_MEMORY} if an allocation was refused, {@code LOCAL_FAULT} if a locale is missing,
   * else {@code otherwise}.
   */
  static Code code(OrtException e, Code otherwise) {
    String message = String.valueOf(e.getMessage());
    boolean memory =
        message.contains("bad_alloc")
            || message.contains("Failed to allocate memory")
            || message.contains("out of memory");
    return memory ? Code.OUT_OF_MEMORY : lacksLocale(e) ? Code.LOCAL_FAULT : otherwise;
  }

  /** The message in one line, without error codes and source positions; at most 300 characters. */
  static String brief(OrtException e) {
    Matcher locale = NO_LOCALE.matcher(String.valueOf(e.getMessage()));
    if (locale.find()) {
      return "the file needs the locale '%.64s', which this machine lacks; install it, or export the model without the option 'locale'"
          .formatted(locale.group(1));
    }
    Matcher cuda = CUDA_FAILURE.matcher(String.valueOf(e.getMessage()));
    if (cuda.find()) {
      return cuda.group().strip();
    }
    String line =
        String.valueOf(e.getMessage())
            .replaceAll("\\s+", " ")
            .replaceFirst("^Error code - \\w+ - message: ", "")
            .replaceFirst("^.*\\[ONNXRuntimeError\\] : \\d+ : \\w+ : ", "")
            .replaceFirst(" ; GPU=.*", "")
            .replaceAll("\\S+\\.(cc|h):\\d+ \\S+(\\([^)]*\\))? ?", "")
            .strip();
    Matcher version = TOO_NEW.matcher(line);
    if (version.find()) {
      return "the file needs %1$s %2$s, and this runtime supports up to %3$s; export it for %1$s %3$s, or upgrade Rhizome"
          .formatted(version.group(1), version.group(2), version.group(3));
    }
    return line.length() <= MAX_LENGTH ? line : line.substring(0, MAX_LENGTH) + "...";
  }
}
