// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.text.ConfigException;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The items of a job that a program supplies. Their size is unknown, and is reported as 0. */
record IteratedItems(Iterable<ModelInferRequest> items) implements JobInput {
  @Override
  public long bytes() {
    return 0;
  }

  @Override
  public Items from(int first) {
    Iterator<ModelInferRequest> rest = items.iterator();
    for (int skipped = 0; skipped < first; skipped++) {
      if (!rest.hasNext()) {
        throw new ConfigException(
            "the job has %d items, but %d are already uploaded: pass the original items or another id"
                .formatted(skipped, first));
      }
      rest.next();
    }
    return new Items() {
      @Override
      public @Nullable ModelInferRequest next() {
        return rest.hasNext() ? rest.next() : null;
      }

      @Override
      public long bytesRead() {
        return 0;
      }

      @Override
      public void close() {}
    };
  }
}
