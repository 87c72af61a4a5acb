// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.example;

import static io.rhizome.node.executor.ModelFixtures.floats;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExampleTest {
  @TempDir Path folder;

  private static Optional<String> difference(Tensor given, Tensor right) {
    return new Example(List.of(), List.of(right), 0.001).differenceOf(List.of(given), false);
  }

  private static Tensor numbers(float... values) {
    return floats("y", List.of((long) values.length), values);
  }

  private static Tensor row(String name, String... texts) {
    return ByteStrings.ofTexts(name, List.of(1L, (long) texts.length), List.of(texts));
  }

  @Test
  void showsTheFirstNumberThatDiffers() {
    assertThat(difference(numbers(1, 262.6f, 9), numbers(1, 234.5f, 3)))
        .hasValue("output 'y' differs in 2 of 3 elements: element 1 is 262.6, and should be 234.5");
  }

  @Test
  void allowsRoundingButNoDifferenceBetweenSmallNumbers() {
    assertThat(difference(numbers(0.9005f), numbers(0.9f))).isEmpty();
    assertThat(difference(numbers(300_001), numbers(300_000))).isEmpty();
    assertThat(difference(numbers(0.902f), numbers(0.9f))).isPresent();
    assertThat(difference(numbers(0.0002f), numbers(0.0001f))).isPresent();
  }

  @Test
  void takesNanOnlyForNan() {
    assertThat(difference(numbers(Float.NaN), numbers(Float.NaN))).isEmpty();
    assertThat(difference(numbers(Float.NaN), numbers(1))).isPresent();
  }

  @Test
  void allowsMoreOnAGpu() {
    Example example = new Example(List.of(), List.of(numbers(10)), 0.001);

    assertThat(example.differenceOf(List.of(numbers(10.1f)), true)).isEmpty();
    assertThat(example.differenceOf(List.of(numbers(0)), true)).isPresent();
  }

  @Test
  void namesAMissingOutputAndAnotherShape() {
    assertThat(difference(row("z", "a"), numbers(1))).hasValue("output 'y' is missing");
    assertThat(difference(numbers(1, 1), numbers(1)))
        .hasValue("output 'y' is FP32[2], and should be FP32[1]");
  }

  @Test
  void letsOnlyNearlyEqualClassesChangePlaces() {
    Tensor right = row("classification", "0.6:1:cat", "0.2001:2:dog", "0.2:3:fox");

    assertThat(difference(row("classification", "0.6:1:cat", "0.2:3:fox", "0.2:4:owl"), right))
        .isEmpty();
    assertThat(difference(row("classification", "0.6:2:dog", "0.2:1:cat", "0.2:3:fox"), right))
        .isPresent();
    assertThat(difference(row("classification", "0.6:1:cow", "0.2:2:dog", "0.2:3:fox"), right))
        .isPresent();
  }

  @Test
  void letsOnlyAnObjectNearTheLowestScoreComeAndGo() {
    String cat = "{\"label\":\"cat\",\"score\":%s,\"box\":{\"xmin\":%s}}";
    Tensor right = row("detections", "[" + cat.formatted(0.9, 10.4) + "]");
    String found = cat.formatted(0.9002, 10);

    assertThat(
            difference(row("detections", "[" + found + "," + cat.formatted(0.3, 50) + "]"), right))
        .isEmpty();
    assertThat(
            difference(row("detections", "[" + found + "," + cat.formatted(0.5, 50) + "]"), right))
        .isPresent();
    assertThat(difference(row("detections", "[" + cat.formatted(0.9, 15) + "]"), right))
        .isPresent();
    assertThat(difference(row("detections", "[]"), right)).isPresent();
  }

  @Test
  void readsWhatItWrote() throws Exception {
    Example example = new Example(List.of(row("text", "Zürich", "")), List.of(numbers(1, 2)), 0.01);
    example.write(folder.resolve("example.json"));

    assertThat(Example.read(folder.resolve("example.json"))).isEqualTo(example);
  }

  @Test
  void refusesAMalformedFile() throws Exception {
    String tensor =
        "{\"outputs\":[],\"inputs\":[{\"name\":\"x\",\"datatype\":\"%s\",\"shape\":[2],\"raw\":\"AAAAAA==\"}]}";
    for (String text :
        List.of(
            "",
            "null",
            "{}",
            "[",
            tensor.formatted("FP32"),
            tensor.formatted("BYTES"),
            tensor.formatted("REAL"))) {
      Path file = Files.writeString(folder.resolve("example.json"), text);

      assertThatThrownBy(() -> Example.read(file))
          .as(text)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
