// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.rhizome.simulator.data.RecordedRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TraceFileTest {
  @TempDir Path directory;
  private final Map<String, String> columns = new TreeMap<>();
  private final List<String> told = new ArrayList<>();

  /** Reads a trace in which a tilde stands for a line break, and a backtick for a quote. */
  private List<RecordedRequest> read(String text) throws IOException {
    Path file =
        Files.writeString(directory.resolve("trace"), text.replace('~', '\n').replace('`', '"'));
    return TraceFile.read(file, null, columns, told::add).tell(told::add);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{`timestamp`:500,`input_length`:1200,`output_length`:7,`hash_ids`:[0,1,2]}~~{`timestamp`:2000,`input_length`:9,`output_length`:8}",
        "TIMESTAMP,ContextTokens,GeneratedTokens~2023-11-16 23:59:59.5000000,1200,7~2023-11-17 00:00:01.0000000,9,8",
        "My trace~time (s);Input Tokens;Output Tokens~0,5;1.200;7~2;9;8",
        "time_ms,input_tokens,output_tokens~2000,9,8~500,`1,200`,7",
        "timestamp\tinput_length\toutput_length~1700000000500\t1200\t7~1700000002000\t9\t8",
        "time,prompt_tokens,completion_tokens~2024-01-31T10:00:00Z,1200,7~2024-01-31T11:00:01.5+01:00,9,8",
        "time,input_tokens,output_tokens~1/2/2024 11:59:59 AM,1200,7~1/2/2024 12:00:00.5 PM,9,8",
        "arrived_at,num_prefill_tokens,num_decode_tokens~0.0,1200,7~1.5,9,8",
        "Timestamp,Model,Request tokens,Response tokens,Total tokens,Log Type~4,GPT-4,0,0,0,API log~5,GPT-4,1200,7,1207,API log~6,GPT-4,30,0,30,API log~6.5,GPT-4,9,8,17,API log",
        "time,input_tokens,output_tokens~23:59:59,1200,7~00:00:00.5,9,8",
      })
  void readsEveryUsualFormAlike(String text) throws IOException {
    assertThat(read(text))
        .extracting(
            request -> Math.round(request.nanos() / 1e6),
            RecordedRequest::inputTokens,
            RecordedRequest::outputTokens)
        .containsExactly(tuple(0L, 1200, 7), tuple(1500L, 9, 8));
  }

  @Test
  void aModelHasOneNameInEveryFormOfUnicode() throws IOException {
    assertThat(read("time_s,model~1,ｃｈａｔ~2,cafe\u0301s~3,chat"))
        .extracting(RecordedRequest::model)
        .containsExactly("chat", "caf-s", "chat");
  }

  @Test
  void readsTheModelSiteAndSizeOfPlainRequests() throws IOException {
    assertThat(read("time_s,site,model,bytes~3,berlin,digits,800"))
        .containsExactly(new RecordedRequest(0, "digits", "berlin", 0, 0, 800, List.of()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      value = {
        "time,model~5,a ! :2: time '5' has no unit",
        "when,model~5,a ! has no header with a column 'timestamp'",
        "time_s,input_tokens~5,~6,7 ! :2: input_tokens '' is not a number",
        "time~1/2/2024 23:00:00~2/2/2024 01:00:00 ! may begin with the day or the month",
        "time_s ! has no requests",
        "time~00:00:01~23:59:59 ! add the dates",
        "time_s,size (KB)~1,2 ! is not in bytes",
        "time_s,model~1,a/b~2,a:b ! would both be named 'a-b'",
        "{`timestamp`:1,`output_length`:7} ! :1: input_length is missing",
        "{`timestamp`:0.5,`input_length`:1,`output_length`:7} ! no whole millisecond",
        "{`timestamp`:1,`input_length`:48,`output_length`:7,`hash_ids`:[1,2,3]} ! one for each 512 tokens",
        "{`timestamp`:1, ! is no JSON object",
      })
  void namesTheCauseOfARefusal(String text, String cause) {
    assertThatThrownBy(() -> read(text)).hasMessageContaining(cause);
  }

  @Test
  void tellsWhatItCutsRenamesAndIgnores() throws IOException {
    assertThat(
            read(
                "time_s,model,input_tokens,toks,region~0,meta/Llama,0,1,eu~1,meta/Llama,5,2,eu~4,meta/Llama,6,3,us"))
        .map(request -> request.model() + " " + request.site())
        .containsExactly("meta-Llama eu", "meta-Llama us");
    assertThat(told).hasSize(2);
    assertThat(told.get(0)).contains("the columns 'toks' are ignored");
    assertThat(told.get(1))
        .contains(
            "2 rows used, 1 cut (1 with 0 tokens",
            "renamed to 'meta-Llama'",
            "spans 3 s",
            "ignored: 'toks'");
  }

  @Test
  void takesTheUsersNamesOfColumns() throws IOException {
    columns.put("time", "sent_ms");
    columns.put("output_tokens", "toks");
    columns.put("site", "none");

    assertThat(read("sent_ms,toks,region~0,7,eu"))
        .containsExactly(new RecordedRequest(0, "", "", 0, 7, 0, List.of()));
  }
}
