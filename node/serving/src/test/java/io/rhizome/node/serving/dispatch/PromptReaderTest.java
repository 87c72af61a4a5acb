// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.scheduler.prompts.Prompt;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PromptReaderTest {
  private static final String TEXT = "é \\\"word\\\" \\\\".repeat(40);
  private static final String CHAT = "{'messages':[{'role':'user','content':'TEXT'}]}";

  private final PromptReader reader = new PromptReader(() -> Bytes.of(new byte[] {1}));

  private static byte[] body(String json) {
    return json.replace('\'', '"').replace("TEXT", TEXT).getBytes(UTF_8);
  }

  private Prompt read(String path, String json) {
    return reader.read(new EngineRequest("POST", path, Map.of(), body(json)), "acme");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          /v1/chat/completions | {'seed':1,'messages':[{'role':'user','content':'TEXT'}],'tools':[{'name':'TEXT'}]} \
            | { 'tools': [ {'name': 'TEXT'} ], 'messages': [{'role':'user', 'content':'TEXT'}, {'content':'TEXT'}], 'seed':2}
          /v1/messages?beta=true | {'messages':[{'content':[{'type':'text','text':'TEXT','cache_control':{'ttl':'1h'}}]}],'system':'TEXT'} \
            | {'messages':[{'content':'TEXT'},{'content':'TEXT'}],'system':'TEXT'}
          /v1/responses | {'instructions':'TEXT','input':[{'content':'TEXT'}]} \
            | {'input':[{'content':'TEXT'},{'content':'TEXT'}],'instructions':'TEXT'}
          /api/chat | {'messages':[{'content':'TEXT','images':['TEXT']}]} \
            | {'messages':[{'content':'TEXT','images':['TEXT']},{'content':'TEXT'}]}
          /api/generate | {'prompt':'TEXT','system':'TEXT'} | {'prompt':'TEXTTEXT','system':'TEXT'}
          /v1/completions | {'prompt':'TEXTTEXT'} | {'prompt':'TEXTTEXTTEXT'}
          """)
  void readsATurnAsAPrefixOfTheNext(String path, String turn, String next) {
    Prompt first = read(path, turn);
    assertThat(first.bytes()).isCloseTo(2 * TEXT.getBytes(UTF_8).length, Offset.offset(4));
    assertThat(read(path, next).hashes())
        .hasSizeGreaterThan(first.hashes().size())
        .startsWith(first.hashes().toArray(Integer[]::new));
  }

  @Test
  void sharesNoHashBetweenTenantsMeshesOrDifferentStarts() {
    List<Integer> hashes = reader.read(body(CHAT), "acme").hashes();
    PromptReader otherMesh = new PromptReader(() -> Bytes.of(new byte[] {2}));

    assertThat(hashes)
        .isNotEmpty()
        .doesNotContainAnyElementsOf(reader.read(body(CHAT), "other").hashes())
        .doesNotContainAnyElementsOf(otherMesh.read(body(CHAT), "acme").hashes())
        .doesNotContainAnyElementsOf(
            reader.read(body(CHAT.replace("user", "tool")), "acme").hashes());
  }

  @Test
  void countsAnImageAsLittleTextButTellsImagesApart() {
    String chat = "{'messages':[{'image_url':{'url':'" + "A".repeat(100_000) + "%s'}}]}";
    Prompt one = read("/v1/chat/completions", chat.formatted("x"));
    assertThat(one.bytes()).isEqualTo(2_048);
    assertThat(read("/v1/chat/completions", chat.formatted("y")).hashes())
        .doesNotContainAnyElementsOf(one.hashes());
  }

  @Test
  void readsNoPromptOfRequestsThatGenerateNothing() {
    assertThat(read("/v1/embeddings", "{'input':'TEXT'}").isEmpty()).isTrue();
    assertThat(read("/v1/messages/count_tokens", CHAT).isEmpty()).isTrue();
    assertThat(read("/api/chat", "{'messages':null}").isEmpty()).isTrue();
  }

  @Test
  void neverFailsOnADamagedBody() {
    Random random = new Random(1);
    byte[] whole = body("{'prompt':[1,-2,'a\\n',{'url':'b','type':[]}],'system':'c','n':1.5}");
    for (int i = 0; i < 5_000; i++) {
      byte[] damaged =
          Arrays.copyOf(whole, whole.length - random.nextInt(2) * random.nextInt(whole.length));
      damaged[random.nextInt(damaged.length)] = (byte) (random.nextInt(2) * random.nextInt(256));
      assertThat(reader.read(damaged, "").bytes()).isBetween(0, damaged.length);
    }
    assertThat(reader.read(CHAT.replace('\'', '"').getBytes(StandardCharsets.UTF_16), "").isEmpty())
        .isTrue();
  }
}
