// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.Patience;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.serving.api.json.SizeLimit;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BodyReaderTest {
  private static final int PLENTY_BYTES = 64 << 20;

  /** Threat model: a caller without a key cannot "send the camera route a form over 8 MiB". */
  @Test
  void aLargeFormMustBeginWithAValidKey() throws Exception {
    assertThat(read(8 << 20, false)).isEqualTo(8 << 20);
    assertThatThrownBy(() -> read((8 << 20) + 1, false))
        .hasMessageContaining("needs a valid API key");
    assertThat(read((8 << 20) + 1, true)).isEqualTo((8 << 20) + 1);
  }

  /** Returns the number of bytes that were read. */
  private static int read(int bodyBytes, boolean beginsWithKey) throws Exception {
    HttpRequest request =
        HttpRequest.of(
            RequestHeaders.of(HttpMethod.POST, "/v1/vision/detection"),
            HttpData.wrap(new byte[bodyBytes]));
    InFlightBytes memory = new InFlightBytes(PLENTY_BYTES, () -> 0);
    return BodyReader.readUntilKnown(
            ServiceRequestContext.of(request),
            request,
            memory,
            memory,
            new SizeLimit(PLENTY_BYTES, "the test's limit"),
            (start, length) -> beginsWithKey)
        .get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)
        .bytes()
        .length;
  }
}
