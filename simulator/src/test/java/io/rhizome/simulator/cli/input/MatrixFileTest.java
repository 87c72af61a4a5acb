// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.simulator.data.LatencyMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MatrixFileTest {
  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();
  private final List<String> summaries = new ArrayList<>();

  /** Reads a matrix in which a slash stands for a line break. */
  private LatencyMatrix read(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("rtt.csv"), text.replace('/', '\n'));
    return MatrixFile.read(file, null, warnings::add).tell(summaries::add);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ",a,b,c/a,0,10.5,20/b,10.5,0,25/c,20,25,0",
        "site;a;b;c/a;0;10,5;20/b;10,5;0;25/c;20;25;0",
        "Site,A,B,C/a,0,10.5,20/b,10.5,0,25/c,20,25,0/Total,30.5,35.5,45",
        "a,b,c/0,10.5,20/10.5,0,25/20,25,0",
        "a,0,10.5,20/b,10.5,0,25/c,20,25,0",
        "0\t10.5\t20/10.5\t0\t25/20\t25\t0",
        "  a b    c/a 0 10.5 20/b 10.5 0 25/c 20 25 0",
        "0/10.5 0/20 25 0",
        ",a,b,c/a,,10.5,20/b,,,25/c,,,",
        ",a,b,c/a,,,/b,10.5,,/c,20,25,",
        ",0,1,2/0,0,10.5,20/1,10.5,0,25/2,20,25,0",
        "Round trips of May 2026//,a,b,c/a,0,10.5,NA/b,-1,0,25/c,20,25,0/Source: own pings",
        "Round trips (s),,,/,a,b,c/a,0,0.0105,0.02/b,0.0105,0,0.025/c,0.02,0.025,0",
        ",a,b,c/a,0,10.5 ms,0.02s/b,10500us,0,25ms/c,20ms,25ms,0",
        ",c,a,b/a,20,0,10/b,25,11,0/c,0,20,25",
        "from,to,rtt_us/a,b,10500/a,c,20000/b,c,24000/b,c,26000",
        "site,Boston (US),east_us,aws_us-east-1/Boston (US),0,10.5,20/east_us,10.5,0,25/aws_us-east-1,20,25,0",
        "Round trips in US regions/,a,b,c/a,0,10.5,20/b,10.5,0,25/c,20,25,0",
        "from,to,provider,rtt/a,b,one,10.5/A,c,two,20/B,C,two,25",
        "## May/| Average latency (ms) | a | b | c |/| --- | :---: | :---: | :---: |/| **a** |   | 10.5 | 20 |/| **b** | 10.5 |  | 25 |/| **c** | 20 | 25 |  |/{: caption}//| x | y |/| --- | --- |/| x | 1 |",
        "{\"metadata\":{\"unit\":\"milliseconds\"},\"data\":{\"a\":{\"b\":10.5,\"c\":20},\"b\":{\"c\":25}}}",
      })
  void readsEveryUsualFormAlike(String text) throws IOException {
    LatencyMatrix matrix = read(text);

    List<String> names = matrix.names();
    assertThat(names).hasSize(3);
    assertThat(matrix.roundTripMillis(names.get(1), names.get(0))).isCloseTo(10.5, within(1e-4));
    assertThat(matrix.roundTripMillis(names.get(0), names.get(2))).isCloseTo(20, within(1e-4));
    assertThat(matrix.roundTripMillis(names.get(2), names.get(1))).isCloseTo(25, within(1e-4));
    assertThat(warnings).isEmpty();
  }

  @Test
  void bridgesAGapWithADetourAndSaysSo() throws IOException {
    LatencyMatrix matrix = read(",a,b,c/a,0,10,/b,10,0,25/c,,25,0");

    assertThat(matrix.roundTripMillis("a", "c")).isEqualTo(35);
    assertThat(warnings).singleElement().asString().contains("between 'a' and 'c'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '!',
      value = {
        "0,0.01,0.02/0.01,0,0.025/0.02,0.025,0 ! unusual for milliseconds",
        "0,10000,20000/10000,0,25000/20000,25000,0 ! unusual for milliseconds",
        ",a,b,c/a,0,10,20/b,10,0,fast/c,20,25,0 ! :3: the round trip 'fast' is not a number",
        "0 10 20/10 25/20 25 0 ! :2: has 2 values",
        "0,10,20/10,0,25 ! :1: has 3 values",
        ",a,a,c/a,0,10,20/a,10,0,25/c,20,25,0 ! 'a' is empty or appears twice",
        ";a;b/a;0;1.250/b;1.250;0 ! may have decimals or thousands",
        "hello ! has no round trips",
        "Regions (us)/,a,b/a,0,80/b,80,0 ! unusual for the unit us (from the title)",
        ",berlin,paris,rome/berlin,0,18,25/pariss,18,0,20/rome,25,20,0 ! :3: the row 'pariss' has no column",
        "[{\"a\":1}] ! write round trips in JSON as",
      })
  void namesTheCauseOfARefusal(String text, String cause) {
    assertThatThrownBy(() -> read(text)).hasMessageContaining(cause);
  }

  @Test
  void tellsRowsUnitSpanAndColumns() throws IOException {
    var _ = read("from,to,provider,rtt_s/a,b,one,0.01/b,a,one,0.03");

    assertThat(summaries)
        .singleElement()
        .asString()
        .endsWith(
            "rtt.csv: 2 rows used, 0 cut; unit s (from the column's name); 2 places, 10 to 30 ms apart; columns used: 'from', 'to', 'rtt_s'; ignored: 'provider'");
  }
}
