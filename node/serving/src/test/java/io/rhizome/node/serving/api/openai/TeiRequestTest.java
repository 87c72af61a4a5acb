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
                request.newAnswer(),
                "{'data':[{'index':0,'embedding':[3,4.0]},{'embedding':[0,-2e-3],'index':1}],'usage':{'total_tokens':2}}\n"))
        .isEqualTo("[[0.6,0.8],[0.0,-1.0]]");
  }

  @Test
  void ranksAndPassesOnTheWishForRawScores() throws Exception {
    TeiRequest request = read("/rerank", "{'texts':[],'raw_scores':true}");
    String answer = "{'results':[{'index':1,'relevance_score':2.5,'document':{'text':'é'}}]}";

    assertThat(request.translate("m"))
        .isEqualTo(json("{'model':'m','documents':[],'raw_scores':true,'truncate':true}"));
    assertThat(byteByByte(request.newAnswer(), answer))
        .isEqualTo("[{'index':1,'score':2.5,'text':'é'}]");
  }

  @Test
  void embedsInCoheresForm() throws Exception {
    TeiRequest request =
        read("/v2/embed", "{'texts':['a'],'input_type':'search_query','truncate':'NONE'}");

    assertThat(request.translate("m"))
        .isEqualTo(
            json("{'model':'m','input':['a'],'input_type':'search_query','truncate':false}"));
    assertThat(byteByByte(request.newAnswer(), "{'data':[{'index':0,'embedding':[3,4]}]}"))
        .isEqualTo(
            "{'id':'','response_type':'embeddings_by_type','embeddings':{'float':[[0.6,0.8]]}}");
  }

  @Test
  void leavesCoheresFormAloneAndRefusesWhatItCannotApply() throws Exception {
    assertThat(TeiRequest.read("/rerank", json("{'query':'a','documents':['b']}"))).isEmpty();
    assertThatThrownBy(() -> read("/embed", "{'inputs':'a','truncation_direction':'Left'}"))
        .hasMessageContaining("'truncation_direction'");
    assertThatThrownBy(() -> read("/v2/embed", "{'texts':['a'],'truncate':'START'}"))
        .hasMessageContaining("'truncate'");
  }
}
