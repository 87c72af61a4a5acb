// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import org.jspecify.annotations.Nullable;

/** A failed load or inference. The message is meant for the client. */
public final class InferenceException extends Exception {

  private static final long serialVersionUID = 1L;

  /** The kind of failure. The node maps each to a gRPC and an HTTP status. */
  public enum Code {
    /** The inputs do not match the manifest. Nothing ran. */
    INVALID_ARGUMENT,
    /** The model or version is not loaded here. Nothing ran. */
    NOT_LOADED,
    /** The queue is full. Nothing ran; try elsewhere or later. */
    OVERLOADED,
    /** The deadline passed before or while it ran. */
    DEADLINE_EXCEEDED,
    /** The caller cancelled. */
    CANCELLED,
    /** The model ran and failed on this input. Trying again will not help. */
    MODEL_FAILED,
    /** The file cannot be loaded by its backend. */
    UNLOADABLE,
    /** This node cannot load the model, for example for lack of its backend. Another node may. */
    LOCAL_FAULT,
    /** Not enough memory to load. */
    OUT_OF_MEMORY,
    /** The executor is closed or closing. Nothing ran. */
    CLOSED
  }

  /** A cause that callers tell apart within a {@link Code}. */
  public enum Detail {
    NONE,
    /** The working memory for an input of this length is lacking. */
    LONG_INPUT,
    /** A model's encoder of categories does not know a value. */
    UNKNOWN_CATEGORY,
    /** A row's nearest neighbours are not unique. */
    TIED_NEIGHBOURS,
    /** The model computed NaN or an infinity for a row. */
    NOT_A_NUMBER,
    /** An input is no image of any known format. */
    NO_IMAGE
  }

  private final Code code;
  private final Detail detail;

  public InferenceException(Code code, String message) {
    this(code, message, null);
  }

  /** Creates a failure with the detail of its cause, if that has one. */
  public InferenceException(Code code, String message, @Nullable Throwable cause) {
    this(
        code,
        cause instanceof InferenceException inner ? inner.detail : Detail.NONE,
        message,
        cause);
  }

  public InferenceException(Code code, Detail detail, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.code = code;
    this.detail = detail;
  }

  /** Creates the failure of a row for which the model computed NaN or an infinity. */
  public static InferenceException notANumber(long row, double value) {
    return new InferenceException(
        Code.MODEL_FAILED,
        Detail.NOT_A_NUMBER,
        "row %d: the model computed %s, so it has no answer; check that row's input, or push the model with 32 bits if it has 16"
            .formatted(row, value),
        null);
  }

  public Detail detail() {
    return detail;
  }

  public Code code() {
    return code;
  }

  /** Returns the runtime's own error, without the advice for a model's author around it. */
  public static String innermostMessage(Exception failure) {
    Throwable innermost = failure;
    while (innermost.getCause() instanceof InferenceException cause) {
      innermost = cause;
    }
    return String.valueOf(innermost.getMessage());
  }
}
