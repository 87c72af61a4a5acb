// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ProblemInfo;
import org.junit.jupiter.api.Test;

class ProblemPageTest {
  private static ListProblemsResponse fleet(int away) {
    ListProblemsResponse.Builder all = ListProblemsResponse.newBuilder();
    for (int i = 0; i < away; i++) {
      all.addProblems(
              ProblemKind.SITE_ABSENT
                  .of("ship-" + i, "ship-" + i, "it is away", "check its link")
                  .toMessage())
          .addMissing("site ship-" + i + ": the site is away");
    }
    return all.addProblems(ProblemKind.MODEL_SHORT.of("m", "", "it is short", "look").toMessage())
        .build();
  }

  private static ListProblemsRequest.Builder summary() {
    return ListProblemsRequest.newBuilder().setSummary(true).setLimit(20);
  }

  @Test
  void aPlainRequestGetsEverything() {
    assertThat(ProblemPage.of(fleet(400), ListProblemsRequest.getDefaultInstance()))
        .isEqualTo(fleet(400));
  }

  @Test
  void manyProblemsOfAKindAreOneEntryThatHidesNoOther() {
    ListProblemsResponse page = ProblemPage.of(fleet(400), summary().build());

    assertThat(page.getProblemsList())
        .extracting(ProblemInfo::getSubject)
        .containsExactly("ship-0, ship-1, ship-2 and 397 more", "m");
    assertThat(page.getProblems(0).getCount()).isEqualTo(400);
    assertThat(page.getProblems(0).getRemedy()).contains("--kind site-absent");
    assertThat(page.getMissingList()).singleElement().asString().startsWith("400 parts");
    assertThat(ProblemPage.of(fleet(5), summary().build()).getProblemsList()).hasSize(6);
  }

  @Test
  void aKindIsListedInPages() {
    ListProblemsResponse page =
        ProblemPage.of(fleet(400), summary().setKind("site-absent").setOffset(390).build());

    assertThat(page.getProblemsList()).hasSize(10);
    assertThat(page.getTotal()).isEqualTo(400);
  }

  @Test
  void aSiteKeepsTheProblemsOfTheWholeMesh() {
    assertThat(ProblemPage.of(fleet(400), summary().setSite("ship-7").build()).getProblemsList())
        .extracting(ProblemInfo::getSubject)
        .containsExactly("ship-7", "m");
  }
}
