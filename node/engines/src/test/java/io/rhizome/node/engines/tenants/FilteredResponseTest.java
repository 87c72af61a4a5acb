// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FilteredResponseTest {
  private final List<String> errors = new ArrayList<>();

  private final ResponseListener client =
      new ResponseListener() {
        @Override
        public void onHead(int status, Map<String, String> headers) {}

        @Override
        public void onChunk(byte[] bytes) {}

        @Override
        public void onCompleted() {}

        @Override
        public void onFailed(ServingError failure) {
          errors.add(new String(requireNonNull(failure.response()).body(), UTF_8));
        }
      };

  @Test
  void replacesTheIdsOfAStreamThatFailsBeforeItsFirstToken() {
    String stream =
        """
        event: response.created
        data: {"response":{"id":"%1$s"}}

        event: response.failed
        data: {"response":{"id":"%1$s"}}

        """;
    byte[] body = stream.formatted("resp_1").getBytes(UTF_8);
    ErrorResponse error = new ErrorResponse(200, Map.of("content-type", "text/event-stream"), body);

    new FilteredResponse(client, ResponseIdFilter.ALL_IDS, id -> "sealed")
        .onFailed(new ServingError(ErrorCode.MAY_HAVE_RUN, "failed", 0, error));

    assertThat(errors).containsExactly(stream.formatted("sealed"));
  }
}
