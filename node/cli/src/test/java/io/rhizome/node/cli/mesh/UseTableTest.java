// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.ZoneOffset;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UseTableTest {
  private final StringWriter text = new StringWriter();

  private static ReportAnswer answer() {
    OpenMinute minute = new OpenMinute();
    App chat = new App("acme", "chat, old", "a1");
    minute.add(new OpenMinute.Ended(chat, "talk", "", 1_000_000_000, 20, 5, 100_000_000));
    minute.add(new OpenMinute.Ended(chat, "minilm", "overloaded", 1_000));
    minute.add(new OpenMinute.Ended(new App("acme", "=sum", "b2"), "minilm", "invalid", 1_000));
    Report report = minute.take(peer -> "").clearModels().setMinute(60).setMinutes(5).build();
    return ReportAnswer.newBuilder()
        .addReports(report)
        .setTotal(report)
        .setToMillis(3_690_000)
        .build();
  }

  @Test
  void writesOneRowOfCsvForEachKey() {
    new UseTable(Set.of(UseTable.Column.KEY)).printCsv(answer(), new PrintWriter(text, true));

    assertThat(text.toString().lines())
        .satisfiesExactly(
            header ->
                assertThat(header)
                    .startsWith(
                        "from,to,tenant,key,key_id,requests,failed,input_tokens,output_tokens,p50_ms,"),
            chat ->
                assertThat(chat)
                    .matches(
                        "1970-01-01T01:00:00Z,1970-01-01T01:01:30Z,acme,\"chat, old\",a1,2,1,20,5,([0-9.]+,){5}1 overloaded"),
            formula -> assertThat(formula).endsWith(",acme,'=sum,b2,1,1,0,0,,,,,,1 invalid"));
  }

  @Test
  void sumsTheKeysOfATenantAndKeepsItsModelsApart() {
    new UseTable(Set.of(UseTable.Column.TENANT, UseTable.Column.MODEL))
        .print(answer(), false, ZoneOffset.UTC, new PrintWriter(text, true));

    assertThat(text.toString())
        .containsPattern("TENANT +MODEL +REQUESTS")
        .containsPattern("acme +minilm +2 .*1 invalid.*\\Racme +talk +1 .* 20 +5 ");
  }
}
