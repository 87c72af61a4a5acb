// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tools, images and thinking on their way to Ollama's own API and back. {@code RealEnginesIT}
 * compares plain texts with Ollama's own translation. JSON here has single quotes.
 */
class OwnApiTest {
  private static final JsonNode AGENT =
      json(
          """
          {'model':'m','think':'high',
           'tools':[{'type':'function','function':{'name':'f','parameters':{'type':'object'}}}],
           'messages':[{'role':'system','content':'s'},{'role':'user','content':'','images':['aGk=']},
            {'role':'assistant','content':'','thinking':'t',
             'tool_calls':[{'id':'c','function':{'name':'f','arguments':{'a':1}}}]},
            {'role':'tool','content':'r','tool_call_id':'c'}]}\
          """);
  private static final String THOUGHT = "{'message':{'thinking':'t'}}";
  private static final String TEXT = "{'message':{'content':'x'}}";
  private static final String CALL =
      "{'message':{'tool_calls':[{'id':'c','function':{'name':'f','arguments':{'a':1}}}]},'done':true}";
  private static final JsonNode STREAM = json("{'stream':true}");

  @Test
  void anAgentsChatIsTheSameFromEachApi() {
    OwnChat chat =
        own(
            "/v1/chat/completions",
            """
            'reasoning_effort':'high','tools':%s,'messages':[{'role':'system','content':'s'},
            {'role':'user','content':[{'type':'image_url','image_url':{'url':'data:image/png;base64,aGk='}}]},
            {'role':'assistant','content':null,'reasoning':'t',
             'tool_calls':[{'id':'c','function':{'name':'f','arguments':'{\\'a\\':1}'}}]},
            {'role':'tool','content':'r','tool_call_id':'c'}]\
            """
                .formatted(AGENT.path("tools")));
    OwnChat messages =
        own(
            "/v1/messages",
            """
            'output_config':{'effort':'xhigh'},'tools':[{'name':'f','input_schema':{'type':'object'}}],
            'system':[{'type':'text','text':'s'}],'messages':[
            {'role':'user','content':[{'type':'image','source':{'data':'aGk='}}]},
            {'role':'assistant','content':[{'type':'thinking','thinking':'t'},
             {'type':'tool_use','id':'c','name':'f','input':{'a':1}}]},
            {'role':'user','content':[{'type':'tool_result','tool_use_id':'c','content':'r'}]}]\
            """);
    OwnChat response =
        own(
            "/v1/responses",
            """
            'reasoning':{'effort':'high'},'instructions':'s',
            'tools':[{'type':'function','name':'f','parameters':{'type':'object'}}],'input':[
            {'role':'user','content':[{'type':'input_image','image_url':'data:image/png;base64,aGk='}]},
            {'type':'reasoning','encrypted_content':'t'},
            {'type':'function_call','call_id':'c','name':'f','arguments':'{\\'a\\':1}'},
            {'type':'function_call_output','call_id':'c','output':'r'}]\
            """);

    assertThat(((ObjectNode) chat.body.at("/messages/3")).remove("tool_name").asText())
        .isEqualTo("f");
    for (OwnChat each : List.of(chat, messages, response)) {
      assertThat(each.body.equals(AGENT)).as("%s", each.body).isTrue();
      assertThat(each.isExact()).isTrue();
    }
  }

  @Test
  void thinkingTextAndCallsAreStreamedInOrder() throws IOException {
    assertThat(stream(new ChatResponse(STREAM, true, Instant.EPOCH)))
        .containsSubsequence(
            "'reasoning':'t'",
            "'content':'x'",
            "'arguments':'{\\'a\\':1}'",
            "'finish_reason':'tool_calls'",
            "[DONE]");
    assertThat(stream(new MessagesResponse(STREAM, Instant.EPOCH)))
        .containsSubsequence(
            "event: message_start",
            "'thinking_delta','thinking':'t'",
            "content_block_stop','index':0",
            "'text_delta','text':'x'",
            "'index':2,'content_block':{'type':'tool_use','id':'c'",
            "'partial_json':'{\\'a\\':1}'",
            "content_block_stop','index':2",
            "'stop_reason':'tool_use'",
            "event: message_stop");
    assertThat(stream(new ResponsesApiResponse(STREAM, Instant.EPOCH)))
        .containsSubsequence(
            "event: response.created",
            "'encrypted_content':'t'",
            "event: response.output_text.done",
            "'output_index':2,'arguments':'{\\'a\\':1}'",
            "event: response.completed",
            "'summary_text','text':'t'",
            "'output_text','text':'x'",
            "'call_id':'c'");
  }

  @Test
  void aStreamThatFailsOrBreaksOffHasNoNormalEnd() throws IOException {
    OwnResponse failed = new ChatResponse(STREAM, true, Instant.EPOCH);
    OwnResponse broken = new ChatResponse(STREAM, true, Instant.EPOCH);
    broken.convertEvent(json(TEXT).toString());

    assertThat(failed.convertEvent("{\"error\":\"gone\"}"))
        .asString(UTF_8)
        .startsWith("data: {\"error\":{\"message\":\"gone\"");
    assertThat(failed.endStream()).isEmpty();
    assertThatIOException().isThrownBy(broken::endStream);
  }

  private static String stream(OwnResponse answer) throws IOException {
    StringBuilder events = new StringBuilder();
    for (String piece : List.of(THOUGHT, TEXT, CALL)) {
      events.append(new String(answer.convertEvent(json(piece).toString()), UTF_8));
    }
    return events.toString().replace('"', '\'');
  }

  private static OwnChat own(String path, String members) {
    return new OwnChat(path, json("{'model':'m'," + members + "}"), true);
  }

  private static JsonNode json(String singleQuoted) {
    return Fields.parse(singleQuoted.replace('\'', '"'));
  }
}
