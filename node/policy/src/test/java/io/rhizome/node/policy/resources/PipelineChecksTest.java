// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PipelineChecksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          source: {rtsp: 'rtsp://me:hunter2@cam/1'}                              | passwordSecret
          source: {rtsp: 'rtsp://cam/1?user=me&password=hunter2'}                | passwordSecret
          source: {rtsp: 'rtsp://me:hunter2/x@cam/1'}                            | must be rtsp://
          source: {rtsp: 'file:///videos/a.mp4'}                                 | must be rtsp://
          source: {rtsp: 'rtsp://cam/1 x'}                                       | must be rtsp://
          source: {rtsp: 'rtsp://cam/1', password: hunter2}                      | unknown key
          source: {rtsp: 'rtsp://cam/1', passwordSecret: cam}                    | needs a username
          source: {rtsp: 'rtsp://cam/1?pwd=$PASSWORD'}                           | name the secret
          source: {rtsp: 'rtsp://cam/1', topic: t}                               | does not apply to rtsp
          source: {file: ../a.mp4}                                               | spec.source.file
          source: {file: 'concat:a'}                                             | spec.source.file
          source: {fps: 1}                                                       | exactly one of
          source: {mqtt: 'mqtt://b'}                                             | needs a topic
          source: {mqtt: 'mqtt://b', topic: 'a/#/b'}                             | spec.source.topic
          source: {mqtt: 'mqtt://b', topic: $share/g/t}                          | shared subscription
          source: {mqtt: 'mqtt://b', topic: t, certificateSecret: c}             | needs an mqtts://
          source: {mqtt: 'mqtts://b', topic: t, keySecret: k}                    | needs a certificateSecret
          source: {mqtt: 'mqtts://b', topic: t, keySecret: '-----BEGIN hunter2'} | keySecret
          source: {mqtt: 'mqtt://b', topic: t, clientId: 'a-{node}'}             | remove {node}
          source: {mqtt: 'mqtt://b', topic: t, clientId: a}, sinks: [{mqtt: 'mqtt://b', topic: u, clientId: a}] | end each other
          source: {mqtt: 'mqtt://b', topic: t, clientId: a-state}, sinks: [{mqtt: 'mqtt://b', topic: u, clientId: 'a-{node}'}] | end each other
          source: {mqtt: 'mqtts://b', topic: t, ca: ca.pem}                      | PEM
          source: {file: a}, nodes: '=='                                         | spec.nodes
          source: {file: a}, sinks: [{mqtt: 'mqtt://b', topic: '#'}]             | topic
          source: {file: a}, sinks: [{webhook: 'http://a'}, {webhook: 'http://b'}] | a name of its own
          source: {mqtt: 'mqtt://b', topic: 'a/#'}, sinks: [{mqtt: 'mqtt://b', topic: a/out}] | read the results
          source: {file: a}, sinks: [{webhook: 'https://a', urlSecret: a}]       | exactly one of
          source: {file: a}, sinks: [{webhook: 'https://a?pass=hunter2'}]        | urlSecret
          source: {file: a}, sinks: [{urlSecret: 'https://a/hunter2'}]           | urlSecret
          source: {file: a}, sinks: [{urlSecret: a, ca: ca.pem}]                 | PEM
          source: {file: a}, sinks: [{webhook: 'http://a', ca: x}]               | needs an https://
          source: {file: a}, objects: {zones: {a: [[0, 0], [640, 0], [0, 480]]}} | not pixels
          source: {file: a}, objects: {zones: {a: [[0, 0], [0.5, 0.5], [1, 1]]}} | on one line
          source: {file: a}, objects: {zones: {'A b': [[0, 0], [0, 1], [1, 1]]}} | lower-case
          source: {file: a}, objects: {lines: {a: [[0, 0], [0, 0]]}}             | the same point
          source: {file: a}, objects: {lines: {a: [[0, 0]]}}                     | spec.objects.lines.a
          source: {mqtt: 'mqtt://b', topic: t}, objects: {}                      | needs a camera
          source: {file: a}, objects: {}, sinks: [{webhook: 'http://a', changes: true}] | only events
          source: {file: a}, sinks: [{webhook: 'http://a', retain: true}]        | does not apply
          source: {mqtt: 'mqtt://b', topic: a/+}, sinks: [{mqtt: 'mqtt://b', topic: b/c, retain: true}] | {device}
          source: {mqtt: 'mqtt://b', topic: +/state}, sinks: [{mqtt: 'mqtt://b', topic: 'b/{device}'}] | read the results
          sinks: [{webhook: 'http://a'}]                                         | needs spec.source
          """)
  void refusesADocumentWithoutQuotingAPassword(String fields, String fault) {
    String yaml = "{kind: Pipeline, name: p, spec: {steps: [{model: m}], %s}}".formatted(fields);

    assertThatThrownBy(() -> ResourceYaml.parse("p.yaml", yaml))
        .hasMessageContaining(fault)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aPasswordInThePathNeedsNoUsername() {
    String yaml =
        "{kind: Pipeline, name: p, spec: {steps: [{model: m}], source: {rtsp: 'rtsp://cam/$PASSWORD', passwordSecret: cam}}}";

    assertThatCode(() -> ResourceYaml.parse("p.yaml", yaml)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "input: boxes|put a detector before it",
        "keep: {scoreAtLeast: 0.8, scoreBelow: 0.2}|no score is"
      })
  void refusesAStepThatCanNeverKeepAnything(String fields, String fault) {
    String yaml = "{kind: Pipeline, name: p, spec: {steps: [{model: m, %s}]}}".formatted(fields);

    assertThatThrownBy(() -> ResourceYaml.parse("p.yaml", yaml)).hasMessageContaining(fault);
  }
}
