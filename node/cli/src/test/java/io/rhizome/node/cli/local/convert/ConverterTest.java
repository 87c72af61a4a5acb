// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.models.loading.ModelFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The choice of a Python, with programs that only record their commands. */
class ConverterTest {
  private static final String CONVERTED =
      "{\"outcome\":\"converted\",\"library\":\"xgboost 3.2.0\"}";
  private static final String LACKING = "{\"outcome\":\"lacking\",\"message\":\"onnx\"}";

  @TempDir Path cache;
  @TempDir Path work;
  private final List<String> commands = new ArrayList<>();
  private final List<String> said = new ArrayList<>();
  private final Set<String> failing = new HashSet<>();
  private boolean trustsCode;
  private @Nullable Path samples;
  private String ofOwnPython = LACKING;
  private UnaryOperator<String> ofRequirements = requirements -> CONVERTED;

  private int run(List<String> command, Map<String, String> unusedVariables) throws IOException {
    String line = String.join(" ", command);
    commands.add(line);
    if (failing.stream().anyMatch(line::startsWith)) {
      return 1;
    }
    if (command.get(1).equals("venv")) {
      Path environment = Path.of(command.get(command.size() - 1));
      Files.createFile(Files.createDirectories(environment.resolve("bin")).resolve("python"));
      Files.createFile(environment.resolve("pyvenv.cfg"));
    } else if (command.get(1).endsWith("convert.py")) {
      Path out = Path.of(command.get(4));
      Files.createDirectories(out.resolve("cases"));
      Path python = Path.of(command.get(0));
      String result =
          python.startsWith(cache)
              ? ofRequirements.apply(Files.readString(python.resolveSibling("../requirements.txt")))
              : ofOwnPython;
      Files.writeString(out.resolve("result.json"), result);
    }
    return 0;
  }

  private Conversion convert(String python) throws Exception {
    Original original = Original.ofFile(Path.of("trees.json"), ModelFormat.XGBOOST).orElseThrow();
    return new Converter(cache, python, trustsCode, samples, this::run, said::add)
        .convert(original, work);
  }

  private long installs() {
    return commands.stream().filter(line -> line.contains("uv pip install")).count();
  }

  private static String needs(String scikitLearn) {
    return "{\"outcome\":\"lacking\",\"message\":\"scikit-learn\",\"scikitLearn\":\"%s\"}"
        .formatted(scikitLearn);
  }

  @Test
  void shipsEveryScript() throws Exception {
    try (Stream<Path> files = Files.list(Path.of("src/main/resources/convert"))) {
      assertThat(
              files
                  .map(file -> String.valueOf(file.getFileName()))
                  .filter(name -> name.endsWith(".py")))
          .containsExactlyInAnyOrderElementsOf(Converter.SCRIPTS);
    }
  }

  @Test
  void usesTheUsersPythonIfItHasThePackages() throws Exception {
    ofOwnPython = CONVERTED;

    assertThat(convert("").library()).isEqualTo("xgboost 3.2.0");
    assertThat(commands)
        .allMatch(line -> line.startsWith("python3 "))
        .noneMatch(line -> line.contains("--trust-code"));
  }

  @Test
  void passesOnConsentForAModelThatLooksLikeData() throws Exception {
    trustsCode = true;

    convert("");

    assertThat(commands).last().asString().contains("--trust-code");
  }

  @Test
  void passesOnTheRowsOfATable() throws Exception {
    samples = work.resolve("rows.csv");

    convert("");

    assertThat(commands).last().asString().contains("--samples=" + samples);
  }

  @Test
  void saysTheSizeOfAnEnvironmentAndInstallsItOnce() throws Exception {
    convert("");
    convert("");

    assertThat(installs()).isEqualTo(1);
    assertThat(said)
        .anyMatch(line -> line.contains("python3 lacks onnx"))
        .anyMatch(line -> line.contains(" MB)"));
  }

  @Test
  void installsAgainAfterAFailedInstall() throws Exception {
    failing.add("uv pip");
    assertThatThrownBy(() -> convert("")).hasMessageContaining("conversion.log");
    failing.clear();

    convert("");

    assertThat(installs()).isEqualTo(2);
  }

  @Test
  void installersReadNothingFromTheCurrentFolder() throws Exception {
    failing.addAll(List.of("uv", cache.resolve("python/uv/bin/uv") + " --version"));

    convert("");

    assertThat(commands).anyMatch(line -> line.startsWith("python3 -I -m pip install"));
    assertThat(commands)
        .filteredOn(line -> line.contains("uv venv") || line.contains("uv pip"))
        .hasSize(2)
        .allMatch(line -> line.contains(" --directory=" + cache.resolve("python") + " "));
  }

  @Test
  void namesUvIfItCanNeitherBeFoundNorInstalled() {
    failing.addAll(List.of("uv", cache.toString(), "python"));

    assertThatThrownBy(() -> convert("")).hasMessageContaining("install uv");
  }

  @Test
  void installsTheReleaseThatSavedAPickleAndKeepsFewEnvironments() throws Exception {
    for (String release : List.of("1.4.2", "1.5.2", "1.6.1", "1.7.2", "1.8.0")) {
      ofRequirements =
          list -> list.contains("scikit-learn==" + release + "\n") ? CONVERTED : needs(release);

      assertThat(convert("").library()).isNotEmpty();
    }

    try (Stream<Path> folders = Files.list(cache.resolve("python"))) {
      assertThat(folders.filter(Files::isDirectory)).hasSize(4);
    }
  }

  @Test
  void choosesPythonAndNumPyToFitAnOlderRelease() throws Exception {
    assertThat(PythonPackages.TABLES.requirements("1.4.1.post1"))
        .contains("numpy==1.")
        .containsOnlyOnce("xgboost-cpu==")
        .contains("xgboost-cpu==3.2.")
        .containsOnlyOnce("pandas==")
        .containsOnlyOnce("numpy==");
    assertThat(PythonPackages.TABLES.requirements("1.10.0")).contains("numpy==2.", "scipy==");
    assertThat(
            Stream.of("1.2.2", "1.3.2", "1.5.1", "1.7.1", "1.9.0", "")
                .map(PythonPackages.TABLES::pythonVersions))
        .containsExactly(
            ">=3.11,<3.12",
            ">=3.11,<3.13",
            ">=3.12,<3.13",
            ">=3.12,<3.14",
            ">=3.12,<3.15",
            ">=3.14,<3.16");
    assertThat(PythonPackages.ONNX.pythonVersions("")).isEqualTo(">=3.14,<3.15");
  }

  @Test
  void installsNothingButAReleaseThatAPickleNames() throws Exception {
    assertThat(PythonPackages.TABLES.requirements("1.5\nother-package"))
        .doesNotContain("other-package");
  }

  @Test
  void installsNothingIfTheUserChoseAPython() {
    assertThatThrownBy(() -> convert("/opt/python")).hasMessageContaining("it needs onnx");
    assertThat(installs()).isZero();
  }

  @Test
  void aFailedConversionNamesItsCauseAndTheWayToAttach() {
    ofOwnPython = "{\"outcome\":\"failed\",\"message\":\"it has no trees\"}";

    assertThatThrownBy(() -> convert(""))
        .hasMessageContaining("trees.json cannot be converted: it has no trees")
        .hasMessageContaining("rhizome engine add");
  }
}
