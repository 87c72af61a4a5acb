// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;

/** The failure of a model operation. The message is meant for the operator. */
public final class ModelException extends ServingException {
  private static final long serialVersionUID = 1L;

  /** The kind of failure. Each maps to one gRPC and one HTTP status. */
  public enum Code {
    /** Neither this node nor a known peer has the model or version. */
    NOT_FOUND,
    /** The manifest or a file is malformed, or the engine cannot run it. */
    INVALID,
    /** This node lacks the engine or device, or the engine does not start here. */
    LOCAL_FAULT,
    /** The caller lacks permission. */
    FORBIDDEN,
    /** No trusted key signed the manifest. */
    UNTRUSTED,
    /** The version is taken by another manifest. */
    CONFLICT,
    /** The model must be unloaded first. */
    STILL_LOADED,
    /** The model exceeds this node's limit on model count, file size or disk space. */
    FULL,
    /** Not enough memory to load. */
    OUT_OF_MEMORY,
    /** A disk operation failed. */
    STORAGE,
    /**
     * Holders cannot be reached, took too long or sent wrong bytes, or this node is busy. Retry.
     */
    UNAVAILABLE
  }

  private final Code code;

  public ModelException(Code code, String message) {
    super(message, null);
    this.code = code;
  }

  public ModelException(Code code, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  /** The kind of failure. */
  public Code code() {
    return code;
  }

  @Override
  public ServingError error() {
    ErrorCode forClients =
        switch (code) {
          case NOT_FOUND -> ErrorCode.UNKNOWN_MODEL;
          case INVALID, LOCAL_FAULT, CONFLICT, STILL_LOADED -> ErrorCode.INVALID;
          case FORBIDDEN, UNTRUSTED -> ErrorCode.FORBIDDEN;
          case FULL, OUT_OF_MEMORY -> ErrorCode.NO_ROOM;
          case STORAGE -> ErrorCode.INTERNAL;
          case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
        };
    return new ServingError(forClients, String.valueOf(getMessage()));
  }
}
