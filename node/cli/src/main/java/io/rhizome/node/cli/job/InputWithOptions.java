// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Gives each item the command's options, unless it has its own.
 *
 * @param inputType empty for none
 */
record InputWithOptions(JobInput input, boolean truncate, String inputType) implements JobInput {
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
        if (item == null) {
          return null;
        }
        ModelInferRequest.Builder completed = item.toBuilder();
        if (truncate && Truncation.permissionOf(item).isEmpty()) {
          Truncation.permit(completed, true);
        }
        if (!inputType.isEmpty()
            && item.getParametersMap().keySet().stream().noneMatch(PromptFields::has)) {
          PromptFields.put(completed, PromptFields.INPUT_TYPE, inputType);
        }
        return completed.build();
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
