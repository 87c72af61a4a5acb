// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.cli.output.TerminalWriter;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.table.CsvWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JobTextsTest {
  private static final String CLEAN = "n,text\n1,Zürich €\n2,\"a, \"\"b\"\"\nc\"\n";
  private static final List<String> TEXTS = List.of("Zürich €", "a, \"b\"\nc");

  private final List<String> warnings = new ArrayList<>();

  @TempDir Path dir;

  private Path file(String name, String content, String charset) throws IOException {
    return Files.writeString(dir.resolve(name), content, Charset.forName(charset));
  }

  private List<ModelInferRequest> items(Path path, String column, int first) throws IOException {
    ModelMetadataResponse.Builder model = ModelMetadataResponse.newBuilder();
    model.addInputsBuilder().setName("text").setDatatype("BYTES").addShape(-1);
    List<ModelInferRequest> all = new ArrayList<>();
    try (JobInput input =
            JobInputs.open(
                path.toString(),
                column,
                InputStream.nullInputStream(),
                model::build,
                warnings::add);
        JobInput.Items items = input.from(first)) {
      for (ModelInferRequest item = items.next(); item != null; item = items.next()) {
        all.add(item);
      }
    }
    return all;
  }

  private List<String> texts(Path path, String column) throws IOException {
    return items(path, column, 0).stream()
        .map(item -> item.getInputs(0).getContents().getBytesContents(0).toStringUtf8())
        .toList();
  }

  private List<String> table(String content) throws IOException {
    return texts(file("in.csv", content, "UTF-8"), "text");
  }

  @Test
  void readsATableInEachEncodingOfSpreadsheets() throws IOException {
    for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE")) {
      assertThat(texts(file("in.csv", "\ufeff" + CLEAN, charset), "text")).isEqualTo(TEXTS);
    }
    assertThat(warnings).isEmpty();
  }

  @Test
  void refusesAnEncodingThatItWouldHaveToGuess() {
    assertThatThrownBy(() -> texts(file("in.csv", CLEAN, "windows-1252"), "text"))
        .hasMessageContainingAll("in.csv:2: is not text in UTF-8", "CSV UTF-8");
    assertThatThrownBy(() -> texts(file("in.csv", CLEAN, "UTF-16LE"), "text"))
        .hasMessageContaining("UTF-16 without a byte order mark");
    assertThatThrownBy(() -> texts(file("in.jpg", "\377\330\377\340", "ISO-8859-1"), ""))
        .hasMessageContaining("put it into a directory");
  }

  @Test
  void findsTheHeaderAndTheSeparator() throws IOException {
    for (String variant :
        List.of(
            CLEAN.replace("\n", "\r\n"),
            CLEAN.replace("\n", "\r"),
            CLEAN.replaceAll("([n12]),", "$1\t"),
            CLEAN.replaceAll("([n12]),", "$1 , "),
            "sep=;\n" + CLEAN.replaceAll("([n12]),", "$1;"),
            "\"Reviews; all\",\n,\n\n" + CLEAN + ",\n\n",
            "text\n" + CLEAN,
            CLEAN.replace("text", " Text"),
            CLEAN.replace("\n2", "\nn,text\n2"))) {
      assertThat(table(variant)).as(variant).isEqualTo(TEXTS);
    }
    assertThat(table("text\none, two\n\"a;b\"\ntext\n")).containsExactly("one, two", "a;b", "text");
  }

  @Test
  void namesTheLineAndTheCauseOfAFault() throws IOException {
    assertThatThrownBy(() -> table(CLEAN + "3,x, y\n"))
        .hasMessageContaining("in.csv:5: has 3 cells");
    assertThatThrownBy(() -> table(CLEAN + "3,\"x\n4,y\n"))
        .hasMessageContaining("in.csv:5: the row cannot be read");
    assertThatThrownBy(() -> table("text,text\na,b\n")).hasMessageContaining("2 columns are named");
    assertThatThrownBy(() -> texts(file("in.jsonl", "{\"review\":\"a\"}", "UTF-8"), ""))
        .hasMessageContaining("name the field with --column");
    assertThatThrownBy(() -> table("PK\3\4\0")).hasMessageContaining("a workbook as CSV");
    assertThatThrownBy(() -> texts(file("in.csv", CLEAN, "UTF-8"), ""))
        .hasMessageContaining("--column; line 1 has 'n', 'text'");
    assertThatThrownBy(() -> texts(file("in.txt", "Ã¼\nü", "ISO-8859-1"), ""))
        .hasMessageContaining("in.txt:2: is not text in UTF-8");
    assertThatThrownBy(() -> texts(file("in.json", "[{}]", "UTF-8"), ""))
        .hasMessageContaining("jq -c '.[]'");
    assertThatThrownBy(() -> texts(file("in.jsonl", "{\"text\":\"a\"}{}", "UTF-8"), ""))
        .hasMessageContaining("in.jsonl:1: is not one JSON object");
  }

  @Test
  void readsLinesOfTextAndOfJsonAndResumes() throws IOException {
    Path json = file("in.jsonl", "{\"text\":\"é\"}\r\n\r\n{\"id\":7,\"text\":\"b\"}", "UTF-16");

    assertThat(texts(file("in.txt", "\"é\r\n\r\nb, c", "UTF-16"), ""))
        .containsExactly("\"é", "b, c");
    assertThat(texts(json, "")).containsExactly("é", "b");
    assertThat(items(json, "", 1)).map(ModelInferRequest::getId).containsExactly("7");
  }

  @Test
  void convertsTheTextsOfADirectoryAndOfThoseBelowIt() throws IOException {
    file("a.txt", "é", "UTF-16");
    file("b.txt", "\ufeff€", "UTF-8");
    Files.createDirectory(dir.resolve("a"));
    file("a/b.txt", "below", "UTF-8");

    assertThat(texts(dir, "")).containsExactly("é", "€", "below");
    assertThat(items(dir, "", 1)).map(ModelInferRequest::getId).containsExactly("b.txt", "a/b.txt");
  }

  @Test
  void noFileOfADirectoryIsGarbled() throws IOException {
    file("a.txt", "€", "windows-1252");
    // The node refuses an item that is not UTF-8.
    assertThat(
            items(dir, "", 0).get(0).getInputs(0).getContents().getBytesContents(0).isValidUtf8())
        .isFalse();
    assertThat(warnings).singleElement().asString().contains("a.txt:1: is not text in UTF-8");

    file("b.txt", "wide", "UTF-16LE");
    assertThatThrownBy(() -> texts(dir, "")).hasMessageContaining("b.txt:1: has a zero byte");
  }

  @Test
  void printsResultsBesideTheRowsTheyBelongTo() throws IOException {
    Path path = file("in.csv", "score;text\n-1,5;=1+1\n2;\n3;\"-a\nb\"\n4;c\n", "UTF-8");
    List<ModelInferRequest> items = items(path, "text", 0);
    TextRows rows =
        new JobInputFile("in.csv", path, false).rows("text", warnings::add).orElseThrow();
    JobResult.Builder second =
        JobResult.newBuilder().setItem(1).setId(items.get(1).getId()).setError("bad");
    StringWriter out = new StringWriter();
    PrintWriter printer = new TerminalWriter(out);

    try (TextRows.Cursor cursor = rows.open()) {
      ResultTable table = new ResultTable("in.csv", rows.columns(), cursor, true, printer);
      table.write(second.build());
      assertThatThrownBy(() -> table.write(second.setItem(2).build()))
          .hasMessageContaining("in.csv:6: is not the text of item 2");
    }

    assertThat(out)
        .hasToString(
            """
            score,text,result,model_score,error,truncated,version
            "-1,5",'=1+1,,,no result yet,,
            2,,,,no text,,
            3,"'-a
            b",,,bad,,
            """);
  }

  @Test
  void marksATruncatedTextAndNoticesLostOutput() throws IOException {
    Path path = file("in.txt", "long", "UTF-8");
    TextRows rows = new JobInputFile("in.txt", path, false).rows("", warnings::add).orElseThrow();
    JobResult.Builder result = JobResult.newBuilder();
    Truncation.mark(result.getAnswerBuilder().setId(items(path, "", 0).get(0).getId()), List.of(0));
    StringWriter out = new StringWriter();
    PrintWriter printer = new TerminalWriter(out);

    try (TextRows.Cursor cursor = rows.open()) {
      ResultTable table = new ResultTable("in.txt", rows.columns(), cursor, true, printer);
      table.write(result.build());
      printer.close();
      printer.print("lost");

      assertThat(out.toString()).endsWith(",yes,\n");
      assertThatThrownBy(table::finish).hasMessageContaining("the table is incomplete");
    }
  }

  @Test
  void keepsAVectorAsNumbers() {
    assertThat(CsvWriter.values("-0.118 4.8E-4")).isEqualTo("-0.118 4.8E-4");
    assertThat(CsvWriter.values("-1 +cmd")).isEqualTo("'-1 +cmd");
  }
}
