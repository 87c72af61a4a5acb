// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.ResponseHeaders;
import io.rhizome.node.engines.call.EngineFailure;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineErrorsTest {
  @ParameterizedTest
  @CsvSource({"404,true", "405,true", "500,true", "502,true", "504,true", "429,false", "503,false"})
  void recognizesFaultsInItsOwnMessages(int status, boolean fault) {
    EngineFailure failure =
        EngineErrors.failure("http://gpu", ResponseHeaders.of(status), "").orElseThrow();

    assertThat(EngineErrors.reportsFault(failure.message())).isEqualTo(fault);
  }
}
