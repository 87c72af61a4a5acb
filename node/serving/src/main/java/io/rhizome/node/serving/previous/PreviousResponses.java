// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.previous;

import com.google.protobuf.ByteString;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.store.Datatype;
import java.io.IOException;

/** Checks at the entry node what a holder of release 0.6 does not check itself. */
public final class PreviousResponses {
  private PreviousResponses() {}

  /** Fails if a row of FP32 holds NaN or an infinity. */
  public static void requireFinite(ByteString floats, long rows) throws IOException {
    try {
      new TensorNumbers(Datatype.FP32, floats.asReadOnlyByteBuffer()).requireFinite(rows);
    } catch (InferenceException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
