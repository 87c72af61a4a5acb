// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PromptsTest {
  private static final Prompts E5 =
      Prompts.NONE.with(
          Map.of("prompt.query", "query: ", "prompt.passage", "passage: ", "threads", "2"));

  @ParameterizedTest
  @CsvSource({
    "query,query:",
    "search_query,query:",
    "retrieval.query,query:",
    "passage,passage:",
    "document,passage:",
    "search_document,passage:",
    "clustering,''",
    "'',''"
  })
  void findsThePromptOfEachClientsWordForAnInputType(String type, String prompt) throws Exception {
    assertThat(E5.choose(new Prompts.Choice("", type)).strip()).isEqualTo(prompt);
  }

  @Test
  void aModelWithoutPromptsReadsQueriesAndPassagesAlike() throws Exception {
    assertThat(Prompts.NONE.choose(new Prompts.Choice("", "query"))).isEmpty();
    assertThatThrownBy(() -> Prompts.NONE.choose(new Prompts.Choice("query", "")))
        .hasMessageContainingAll("prompt_name", "--prompt");
  }

  @Test
  void refusesWhatItCannotObey() {
    Prompts special = new Prompts(new TreeMap<>(Map.of("web_search_query", "Find: ")), "");

    assertThatThrownBy(() -> E5.choose(new Prompts.Choice("", "qeury")))
        .hasMessageContainingAll("'qeury'", "[passage, query]");
    assertThatThrownBy(() -> special.choose(new Prompts.Choice("", "query")))
        .hasMessageContaining("web_search_query");
  }

  @Test
  void takesANameBesideAnInputTypeOnlyIfTheyAgree() throws Exception {
    Prompts special = new Prompts(new TreeMap<>(Map.of("web_search_query", "Find: ")), "");

    assertThat(E5.choose(new Prompts.Choice("passage", "search_document"))).isEqualTo("passage: ");
    assertThat(special.choose(new Prompts.Choice("web_search_query", "query"))).isEqualTo("Find: ");
    assertThatThrownBy(() -> E5.choose(new Prompts.Choice("passage", "query")))
        .hasMessageContainingAll("'input_type' is 'query'", "'prompt_name' is 'passage'");
    assertThatThrownBy(() -> special.choose(new Prompts.Choice("web_search_query", "document")))
        .hasMessageContaining("different prompts");
    assertThatThrownBy(() -> E5.choose(new Prompts.Choice("query", "qeury")))
        .hasMessageContaining("'qeury'");
  }
}
