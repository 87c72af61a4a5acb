// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SamplesTest {
  @TempDir Path folder;

  @Test
  void takesLinesFromTheWholeOfALongFile() throws Exception {
    Path file =
        Files.write(
            folder.resolve("texts.txt"),
            IntStream.range(0, 1000).mapToObj(i -> "Zürich " + i + "\r\n").toList());

    List<Samples.Sample> samples = Samples.in(file);

    assertThat(samples).hasSize(200);
    assertThat(samples.get(199).name()).isEqualTo("200 (line 1991)");
    assertThat(ByteStrings.texts(samples.get(199).read().get(0))).containsExactly("Zürich 995");
  }

  @Test
  void findsImagesInInnerFoldersAndLeavesOtherFilesOut() throws Exception {
    Path cats = Files.createDirectory(folder.resolve("cats"));
    Files.createFile(cats.resolve("._one.JPG"));
    Files.createFile(cats.resolve("Thumbs.db"));
    assertThatThrownBy(() -> Samples.in(folder)).hasMessageContaining("has no samples");

    Files.createFile(cats.resolve("one.JPG"));

    assertThat(Samples.in(folder))
        .extracting(Samples.Sample::name)
        .containsExactly("001 (one.JPG)");
  }

  @Test
  void namesTheLineThatIsNoRequest() throws Exception {
    Path file = Files.writeString(folder.resolve("requests.jsonl"), "\n{\"text\": \"a\"}");

    assertThatThrownBy(() -> Samples.in(file).get(0).read())
        .hasMessageContaining("(line 2) is not an inference request");
  }
}
