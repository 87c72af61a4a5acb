// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.Reason;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The errors are recorded from Ollama 0.24.0 and llama.cpp 9222, or from the others' sources. */
class EngineErrorsTest {
  private static ServingError failure(int status, String body) {
    ErrorResponse error = new ErrorResponse(status, Map.of(), body.getBytes(UTF_8));
    return EngineErrors.failure(error).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "404,ENGINE_REFUSED",
    "405,ENGINE_REFUSED",
    "500,ENGINE_BROKE",
    "502,ENGINE_BROKE",
    "504,ENGINE_BROKE"
  })
  void givesTheReasonOfAnEnginesFault(int status, Reason reason) {
    assertThat(failure(status, "").reasons()).containsExactly(reason);
  }

  @ParameterizedTest
  @CsvSource({"429", "503"})
  void overloadIsNoFaultOfTheEngine(int status) {
    assertThat(failure(status, "").reasons()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          500 | input (602 tokens) is too large to process. increase the physical batch | UNSUITABLE | 400
          500 | image input is not supported - hint: if this is unexpected | UNSUITABLE | 400
          500 | the current context does not logits computation. skipping | UNSUITABLE | 400
          501 | This server does not support embeddings | UNSUITABLE | 400
          500 | {"error":"invalid JSON schema in format"} | UNSUITABLE | 400
          500 | {"error":"option temperature must be of type float32"} | UNSUITABLE | 400
          500 | {"error":"template: :1: unclosed action"} | UNSUITABLE | 400
          400 | "auto" tool choice requires --enable-auto-tool-choice | UNSUITABLE | 400
          400 | is longer than the maximum model length of 512 | UNSUITABLE | 400
          400 | At most 1 image(s) may be provided in one prompt. | UNSUITABLE | 400
          400 | Model only supports text input | UNSUITABLE | 400
          200 | {"error":"The number of tokens to keep from the initial prompt"} | UNSUITABLE | 200
          200 | {"error":"Unexpected endpoint or method. (POST /api/chat)"} | UNAVAILABLE | 200
          200 | data: {"error":{"message":"The request queue is full.","code":503}} | OVERLOADED | 200
          500 | CUDA error: operation not supported | MAY_HAVE_RUN | 500
          500 | llama runner process has terminated: invalid model | MAY_HAVE_RUN | 500
          500 | Context size has been exceeded. | MAY_HAVE_RUN | 500
          404 | 404 page not found | UNAVAILABLE | 404
          503 | Loading model | OVERLOADED | 503
          """)
  void keepsTheBodyAndBlamesTheRequestOnlyIfItIsAtFault(
      int status, String body, ErrorCode kind, int told) {
    ServingError failure = failure(status, body);

    assertThat(failure.code()).isEqualTo(kind);
    ErrorResponse response = Objects.requireNonNull(failure.response());
    assertThat(response.status()).isEqualTo(told);
    assertThat(response.body()).asString(UTF_8).isEqualTo(body);
  }

  @ParameterizedTest
  @CsvSource({"401,401", "403,403", "200,401"})
  void keepsARefusalOfTheNodesKeyFromTheClient(int status, int code) {
    String body = "{\"error\":{\"message\":\"wrong key sk-secret\",\"code\":%d}}".formatted(code);

    ServingError failure = failure(status, body);

    assertThat(failure.response()).isNull();
    assertThat(failure.message()).contains("refuses the node's key").doesNotContain("sk-secret");
  }

  @Test
  void reportsTheFailureThatHelpsTheClientMost() {
    ServingError tooLong = failure(400, "maximum context length");
    ServingError noPath = failure(404, "");
    ServingError full = failure(429, "");
    ServingError away = new ServingError(ErrorCode.UNAVAILABLE, "unreachable");

    assertThat(tooLong.or(noPath)).isSameAs(tooLong);
    assertThat(tooLong.or(full).or(noPath)).isSameAs(full);
    assertThat(away.or(tooLong)).isSameAs(away);
  }
}
