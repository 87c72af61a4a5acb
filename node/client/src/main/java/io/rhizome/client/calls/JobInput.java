// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The input of a job. Reading can restart at any item, to resume an upload. */
public interface JobInput extends AutoCloseable {
  /** The size of the input. */
  long bytes() throws IOException;

  /** Opens the items, starting at index {@code first}. */
  Items from(int first) throws IOException;

  /** Deletes any temporary copy. */
  @Override
  default void close() throws IOException {}

  /** A cursor over the items. */
  interface Items extends AutoCloseable {
    /** Returns the next item, or null at the end. */
    @Nullable ModelInferRequest next() throws IOException;

    /** The number of the input's bytes before the next item. */
    long bytesRead();

    @Override
    void close() throws IOException;
  }
}
