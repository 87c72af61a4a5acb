// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.ResponseCompleteException;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import com.linecorp.armeria.server.RequestCancellationException;
import com.linecorp.armeria.server.RequestTimeoutException;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.serving.api.json.SizeLimit;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

final class RestErrorsTest {
  private final RestErrors errors = new RestErrors(new SizeLimit(1, "request.maxBytes"));

  @Test
  void aBodyThatEndsWithItsRequestIsNoInternalError() {
    for (Throwable end :
        List.of(
            ResponseCompleteException.get(),
            RequestCancellationException.get(),
            AbortedStreamException.get(),
            ClosedSessionException.get())) {
      assertThat(errors.errorOfBody(end).code()).isEqualTo(ErrorCode.CANCELLED);
      assertThat(errors.errorOfBody(new CompletionException(end)).code())
          .isEqualTo(ErrorCode.CANCELLED);
    }
  }

  @Test
  void aTimeoutStaysAnExceededDeadline() {
    assertThat(errors.errorOfBody(RequestTimeoutException.get()).code())
        .isEqualTo(ErrorCode.DEADLINE_EXCEEDED);
  }
}
