// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AlertChecksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Alert    | {}                                          | exactly one of
          Alert    | {problem: any, drift: {}}                   | found [problem, drift]
          Alert    | {problem: disk-ful}                         | disk-full
          Alert    | {problem: any, window: 5m}                  | only to latency and errors
          Alert    | {errors: {abovePercent: 5}, window: 90s}    | whole minutes
          Alert    | {errors: {abovePercent: 100}}               | abovePercent
          Alert    | {latency: {above: 500}}                     | above
          Receiver | {}                                          | url or urlSecret
          Receiver | {url: "https://me:hunter2@alerts.example"}  | tokenSecret
          Receiver | {url: "file:///hook"}                       | must be a URL
          Receiver | {urlSecret: ../identity/node.key}           | urlSecret
          Receiver | {url: "https://alerts.example", ca: ca.pem} | PEM
          Receiver | {url: "http://alerts.example", ca: x}       | needs an https://
          Silence  | {site: a}                                   | until
          Silence  | {until: tomorrow}                           | 2030-01-31
          """)
  void refusesAMistakeAndNamesTheRemedy(String kind, String spec, String message) {
    assertThatThrownBy(() ->
            ResourceYaml.parse("a.yaml", "{kind: %s, name: a, spec: %s}".formatted(kind, spec)))
        .hasMessageContaining(message)
        .hasMessageNotContaining("hunter2");
  }
}
