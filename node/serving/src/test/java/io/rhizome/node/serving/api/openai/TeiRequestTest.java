// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import org.junit.jupiter.api.Test;

class TeiRequestTest {
  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static TeiRequest read(String path, String body) throws Exception {
    return TeiRequest.read(path, json(body)).orElseThrow();
  }

  private static String byteByByte(TeiResponse answer, String body) throws Exception {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte next : json(body)) {
      all.writeBytes(answer.translate(new byte[] {next}));
    }
    return all.toString(UTF_8).replace('"', '\'');
  }

  @Test
  void embedsWithVectorsOfLengthOne() throws Exception {
    TeiRequest request = read("/embed", "{'inputs': 'é' , 'dimensions': 2, 'truncate': true}");

    assertThat(request.translate("m"))
        .isEqualTo(json("{'model':'m','dimensions':2,'input':'é','truncate':true}"));
    assertThat(
            byteByByte(
                request.newAnswer(""),
                "{'data':[{'index':0,'embedding':[3,4.0]},{'embedding':[0,-2e-3],'index':1}],'usage':{'total_tokens':2}}\n"))
        .isEqualTo("[[0.6,0.8],[0.0,-1.0]]");
  }

  @Test
  void ranksByTheSigmoidUnlessRawScoresAreWanted() throws Exception {
    String answer = "{'results':[{'index':1,'relevance_score':%s,'document':{'text':'é'}}]}";

    assertThat(
            byteByByte(read("/rerank", "{'texts':[]}").newAnswer("Identity"), answer.formatted(0)))
        .isEqualTo("[{'index':1,'score':0.5,'text':'é'}]");
    assertThat(
            byteByByte(
                read("/rerank", "{'texts':[],'raw_scores':true}").newAnswer("Sigmoid"),
                answer.formatted(0.5)))
        .contains("'score':0.0");
  }

  @Test
  void leavesCoheresFormAloneAndRefusesWhatItCannotApply() throws Exception {
    assertThat(TeiRequest.read("/rerank", json("{'query':'a','documents':['b']}"))).isEmpty();
    assertThatThrownBy(() -> read("/embed", "{'inputs':'a','prompt_name':'query'}"))
        .hasMessageContaining("'prompt_name'");
  }
}
