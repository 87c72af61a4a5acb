// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RepeatabilityTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | /v2/models/digits/infer/                   | {}
          true  | /v1/chat/completions                       | {"conversation": null}
          true  | /v1/responses                              | {"store": false}
          true  | /inference.GRPCInferenceService/ModelInfer | digits
          true  | /rhizome.v1.JobService/GetJob              | ledger
          false | /v1/responses                              | {}
          false | /v1/responses                              | {"store":false,"conversation":"c"}
          false | /v1/chat/completions                       | {"store": true}
          false | /v1/chat/completions                       | {"model":"ledger"}
          false | /v2/models/ledger/infer                    | {}
          false | /v2/models/digits/infer                    | {"parameters":{"sequence_id":1}}
          false | /v1/jobs                                   | {}
          false | /v1/jobs/a/retry                           | {}
          false | /v1/videos                                 | {}
          false | /admin/v1/policy/proposals                 | {}
          false | /rhizome.v1.JobService/SubmitJob           | {}
          """)
  void repeatsOnlyWhatLeavesNothingBehind(boolean expected, String path, String body) {
    assertThat(Repeatability.isRepeatable(path, body.getBytes(UTF_8), List.of("ledger")))
        .isEqualTo(expected);
  }
}
