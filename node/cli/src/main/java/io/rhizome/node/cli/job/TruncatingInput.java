// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A job's input whose items permit cuts, except those that decide that themselves. */
record TruncatingInput(JobInput input) implements JobInput {
  @Override
  public long bytes() throws IOException {
    return input.bytes();
  }

  @Override
  public Items from(int first) throws IOException {
    Items items = input.from(first);
    return new Items() {
      @Override
      public @Nullable ModelInferRequest next() throws IOException {
        ModelInferRequest item = items.next();
        if (item == null || Truncation.permissionOf(item).isPresent()) {
          return item;
        }
        ModelInferRequest.Builder permitted = item.toBuilder();
        Truncation.permit(permitted, true);
        return permitted.build();
      }

      @Override
      public long bytesRead() {
        return items.bytesRead();
      }

      @Override
      public void close() throws IOException {
        items.close();
      }
    };
  }
}
