// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.reply;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RequestTiming;
import java.io.InputStream;

/** Receives the outcome of a request. Exactly one method is called, once, on any thread. */
public interface Reply {
  /** Receives an encoded {@code ModelInferResponse}. The callee must consume and close it. */
  void answer(InputStream response, RequestTiming timing);

  /** Receives the error of a failed request. */
  void fail(ServingError error);
}
