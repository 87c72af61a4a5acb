// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import org.jspecify.annotations.Nullable;

/** A failed load or inference. The message is meant for the client. */
public final class InferenceException extends Exception {
  /** The start of errors for an input whose working memory is lacking. */
  public static final String LONG_INPUT = "an input of this length takes about ";

  /** The start of errors for a value that a model's encoder of categories does not know. */
  public static final String UNKNOWN_CATEGORY = "an input has an unknown category";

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

  private final Code code;

  public InferenceException(Code code, String message) {
    super(message);
    this.code = code;
  }

  public InferenceException(Code code, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  public Code code() {
    return code;
  }
}
