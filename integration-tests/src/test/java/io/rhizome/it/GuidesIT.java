// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.sources.ProgramHost;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the guides, which it reads from the pages. A test has the name of its guide.
 * The pages name fixed ports, so the commands run on hosts of the test bed.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly guides")
final class GuidesIT {
  /**
   * {@link FirstStepsIT} follows the first, and the second needs a cluster. The nightly stage
   * {@code import} runs the third's commands on models of its own.
   */
  private static final List<String> ELSEWHERE =
      List.of("getting-started", "kubernetes", "own-model");

  private static final String CODE = "[0-9a-z]{4}-[0-9a-z]{4}-[0-9a-z]{4}";

  private final Path root = Checkout.find().root();
  private WanBed bed;
  private WanSite site;
  private WanHost host;
  private Terminal terminal;
  private GuideReader reader;

  @TempDir Path home;

  @BeforeEach
  void openATerminalInACheckout() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    for (String folder : List.of("deploy", "docs", "node")) {
      Files.createSymbolicLink(home.resolve(folder), root.resolve(folder));
    }
    bed = WanBed.open();
    site = bed.addSite("desk", WanLink.UNSHAPED);
    host = site.addHost();
    terminal = open(host, home);
    reader = new GuideReader(terminal);
  }

  @AfterEach
  void stopAllPrograms() {
    if (bed != null) {
      bed.close();
    }
  }

  private Terminal open(WanHost at, Path directory) throws IOException {
    Terminal opened = new Terminal(at, Files.createDirectories(directory));
    opened.type("export PATH=" + root.resolve("deploy") + ":$PATH");
    return opened;
  }

  private String type(String... commands) throws IOException {
    StringBuilder printed = new StringBuilder();
    for (String command : commands) {
      printed.append(terminal.type(command));
    }
    return printed.toString();
  }

  private static String python() {
    String python = System.getenv("RHIZOME_GUIDES_PYTHON");
    assumeTrue(python != null, "RHIZOME_GUIDES_PYTHON names no Python; see .ci/nightly");
    return python;
  }

  private String follow(String guide) throws IOException {
    return reader.follow(root.resolve("docs/guides/" + guide + ".md"));
  }

  private void awaitMembers(int count) {
    terminal.repeatUntil("rhizome node ls", Pattern.compile("(?s)( alive .*){" + count + "}"));
  }

  @Test
  void everyGuideHasATest() throws IOException {
    List<String> tests =
        Stream.of(getClass().getDeclaredMethods())
            .map(method -> method.getName().toLowerCase(Locale.ROOT))
            .toList();
    try (Stream<Path> pages = Files.list(root.resolve("docs/guides"))) {
      assertThat(pages.map(page -> page.getFileName().toString().replace(".md", "")))
          .filteredOn(guide -> !ELSEWHERE.contains(guide))
          .allSatisfy(guide -> assertThat(tests).contains(guide.replace("-", "")));
    }
  }

  @Test
  void install() throws IOException {
    reader
        .replace("~/.local/lib/rhizome/examples", "deploy/models")
        .skip("VERSION|^sudo ", "HomeIT and the stage `packages` install");

    assertThat(follow("install")).contains("7 (0.865)");
  }

  @Test
  void cameras() throws IOException {
    String python = python();
    assertThat(ProgramHost.missing("ffmpeg", "mosquitto", "mosquitto_sub")).isEmpty();
    type("PATH=$PATH:/usr/sbin mosquitto 2>/dev/null &");
    reader
        .replace("venv/bin/python", python)
        .replace("{rtsp: \"rtsp://127.0.0.1:8554/door\"}", "{file: door.mp4, loop: true}")
        .skip("-m venv|yolo", "it is for a download");

    assertThat(follow("cameras")).containsSubsequence("\"crossed\"", "motors/2/vibration");
  }

  @Test
  void experiment() throws IOException {
    reader
        .before(
            "trace.csv",
            command ->
                type(
                    "(echo TIMESTAMP,ContextTokens,GeneratedTokens; for i in $(seq 10 59); do echo \"2023-11-16 18:$i:00.0000000,400,40\"; done) > trace.csv"))
        .before(
            "^rhizome up",
            command ->
                type(
                    "rhizome mesh init --nodes 1 mesh",
                    "export RHIZOME_OPERATOR_KEY=mesh/operator.key"))
        .before(
            "^rhizome apply",
            command -> type("rhizome model push ~/deploy/models/digits.onnx --name digits"));

    assertThat(follow("experiment")).contains("nearest_free");
    assertThat(home.resolve("study/out/plots.html")).isNotEmptyFile();
  }

  @Test
  void tiers() throws IOException {
    type(
        "cp deploy/models/digits.onnx inspect.onnx; cp inspect.onnx records.onnx",
        "mkdir scans; cp deploy/models/seven.json scans",
        "rhizome mesh init --nodes 4 --sites plant,metro,cloud-eu,cloud-us mesh",
        "export RHIZOME_OPERATOR_KEY=mesh/operator.key");
    for (int i = 1; i <= 4; i++) {
      type("rhizome up mesh/node-" + i + " &");
    }
    awaitMembers(4);

    assertThat(follow("tiers")).contains("cloud-us", "june");
  }

  @Test
  void home() throws Exception {
    Terminal second = open(site.addHost(), home.resolve("second"));
    Terminal third = open(site.addHost(), home.resolve("third"));
    try (MockEngine ollama = MockEngine.start("kind=ollama", "models=llama3.2:3b")) {
      host.offer(11434, ollama.port());
      reader
          .insteadOf("^rhizome join " + CODE, command -> pair(second, command))
          .insteadOf("^rhizome connect " + CODE, command -> pair(third, command))
          .skip("^rhizome model load", "a mock engine has no files to copy")
          .before("^rhizome up --", command -> type("kill %1", "wait"))
          .before(
              "^curl",
              command -> {
                second.awaitNodes();
                third.repeatUntil(
                    "curl -s http://127.0.0.1:8000/v1/models || true", Pattern.compile("llama3"));
                return "";
              });

      assertThat(follow("home")).contains("\"assistant\"");
    }
  }

  /** Types a command at another computer, with a fresh code in place of the printed one. */
  private String pair(Terminal other, String command) throws IOException {
    String code =
        Pattern.compile("join (" + CODE + ")")
            .matcher(type("rhizome pair"))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    String printed = other.type(command.replaceFirst(CODE, code) + " &");
    other.awaitNodes();
    return printed;
  }

  @Test
  void fleet() throws Exception {
    List<Terminal> office = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      WanHost machine = site.addHost();
      reader.replace("hq" + i + ".example", machine.address());
      office.add(open(machine, home));
    }
    WanSite ship = bed.addNatSite("ship", WanLink.ofMillis(50));
    List<Terminal> aboard = List.of(open(ship.addHost(), home), open(ship.addHost(), home));
    reader
        .replace("/usr/lib/rhizome/examples", "deploy/models")
        .replace("better.onnx", "deploy/models/digits.onnx")
        .before("^export RHIZOME_NODE", command -> startAt(office, "rhizome up fleet/node-%d &"))
        .insteadOf(
            "^sudo rhizome join",
            command ->
                startAt(
                    aboard,
                    command
                            .replace("sudo ", "")
                            .replace("--service", "aboard-%1$d --name aboard-%1$d --up")
                        + " &"))
        .insteadOf(
            "^rhizome site add",
            command -> {
              type(command + " &");
              terminal.repeatUntil("cat token", Pattern.compile("\\S{80}"));
              return "";
            })
        .before("^rhizome model push", command -> type("wait $!"));

    assertThat(follow("fleet")).contains("aboard-1", "aboard-2", "digits");
  }

  @Test
  void ownModel() throws IOException {
    String python = python();
    Files.writeString(
        home.resolve("train.py"),
        """
    import joblib, pandas
    from sklearn.linear_model import LogisticRegression
    rows = pandas.DataFrame({"months": range(40), "calls": [i % 7 for i in range(40)]}, dtype=float)
    joblib.dump(LogisticRegression().fit(rows, (rows.months < 20).astype(int)), "churn.joblib")
    rows.to_csv("customers.csv", index=False)
    """);
    type("PATH=" + Path.of(python).getParent() + ":$PATH", "python train.py", "rhizome up &");
    reader
        .skip("^rhizome infer sentiment", "its model is a download")
        .before(
            "^rhizome engine add", command -> repeat("curl -s 127.0.0.1:8080/v2/models", "digits"))
        .before("^rhizome infer own-digits", command -> repeat("rhizome model ls", "own-digits"));

    follow("own-model");

    assertThat(Files.readAllLines(home.resolve("scored.csv"))).hasSize(41);
  }

  private String repeat(String command, String awaited) {
    terminal.repeatUntil(command + " || true", Pattern.compile(awaited));
    return "";
  }

  /** Starts a node in each terminal, in place of its service. The command takes their number. */
  private static String startAt(List<Terminal> machines, String command) throws IOException {
    for (int i = 0; i < machines.size(); i++) {
      machines.get(i).type(command.formatted(i + 1));
    }
    machines.forEach(Terminal::awaitNodes);
    return "";
  }
}
