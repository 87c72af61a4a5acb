// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.it.Checkout;
import io.rhizome.it.LaterReleases;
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
 * The pages name fixed ports, so the commands run on hosts of the test bed, which have no internet.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly guides")
final class GuidesIT {
  /** {@link FirstStepsIT} follows the first, and the second needs a cluster. */
  private static final List<String> ELSEWHERE = List.of("getting-started", "kubernetes");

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

  private static Path installed(String variable) {
    String path = System.getenv(variable);
    assumeTrue(path != null, variable + " is not set; see stage_guides in .ci/nightly");
    return Path.of(path);
  }

  /**
   * Activates the stage's environment. A {@code pip install} succeeds only if that has the
   * packages.
   */
  private void activatePython() throws IOException {
    type("export PIP_NO_INDEX=1 PATH=" + installed("RHIZOME_GUIDES_PYTHON").getParent() + ":$PATH");
  }

  private String follow(String guide) throws IOException {
    return reader.follow(root.resolve("docs/guides/" + guide + ".md"));
  }

  private String awaitMembers(int count) {
    return repeat("rhizome node ls", "(?s)( alive .*){" + count + "}");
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
        .skip("^deploy/install", "the stage `machines` runs it, in HomeIT")
        .skip(
            "^deploy/package|VERSION|RELEASE|^sudo ",
            "the stage `packages` builds the packages, and installs them in containers");

    assertThat(follow("install")).contains("7 (0.865)");
  }

  @Test
  void apps() throws IOException {
    Path apps = installed("RHIZOME_GUIDES_APPS");
    Path engines = installed("RHIZOME_REAL_ENGINES");
    PageCommands.savePrograms(root.resolve("docs/guides/apps.md"), home);
    Files.writeString(
        Files.createDirectory(home.resolve("texts")).resolve("pump.txt"),
        "Lunch is at noon.\n\nClean the filter of the pump every week.\n\nThe pump is blue.");
    type(
        "export PATH=%s/apps/bin:$PATH:%s/llama/bin".formatted(apps, engines),
        "export PIP_NO_INDEX=1 HAYSTACK_TELEMETRY_ENABLED=False LITELLM_LOCAL_MODEL_COST_MAP=True",
        "export LLAMA_ARG_THREADS=1",
        "cp %s/smol-q8.gguf small.gguf; ln small.gguf large.gguf".formatted(engines),
        "rhizome up &");
    reader
        .replace("pull hf://", "push --python %1$s/net/bin/python %1$s/hub/".formatted(apps))
        .before("^rhizome engine add", command -> repeat("cat llama.log", "listening"));

    assertThat(follow("apps"))
        .containsPattern("(?s)(source: Clean the filter.*){3}")
        .containsSubsequence("answered by large", "answered by small", "fall back to small");
    for (String framework : List.of("langchain", "llamaindex", "haystack", "litellm")) {
      assertThat(
              type("(cat with_%s.py; echo 'print(f\"<{best}>\")') | python".formatted(framework)))
          .containsPattern("(?s)\\w.*<Clean the filter every week.>");
    }
  }

  @Test
  void cameras() throws IOException {
    activatePython();
    assertThat(ProgramHost.missing("ffmpeg", "mosquitto", "mosquitto_sub")).isEmpty();
    type("PATH=$PATH:/usr/sbin mosquitto 2>/dev/null &");
    reader
        .replace("venv/bin/", "")
        .replace("{rtsp: \"rtsp://127.0.0.1:8554/door\"}", "{file: door.mp4, loop: true}")
        .skip(
            "ultralytics|yolo", "YOLO is a download; the guide's detector of squares replaces it");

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
        "mkdir scans; cp deploy/models/seven.png scans",
        "rhizome mesh init --nodes 4 --sites plant,metro,cloud-eu,cloud-us mesh",
        "export RHIZOME_OPERATOR_KEY=mesh/operator.key");
    for (int i = 1; i <= 4; i++) {
      type("rhizome up mesh/node-" + i + " &");
    }
    awaitMembers(4);
    reader.replace(
        "decode(rgb) resize(224,224) scale(1/255)", "decode(gray) resize(8,8) scale(1/240)");

    assertThat(follow("tiers")).contains("cloud-us", "submitted job june");
    type("rhizome job watch june");
    assertThat(type("rhizome job results june")).contains("seven.png", "logits");
  }

  @Test
  void home() throws Exception {
    Path engines = installed("RHIZOME_REAL_ENGINES");
    Terminal laptop = open(site.addHost(), home.resolve("laptop"));
    Terminal client = open(site.addHost(), home.resolve("client"));
    type("mkdir .ollama", "cp -r " + engines.resolve("models") + " .ollama");
    for (Terminal computer : List.of(terminal, laptop)) {
      computer.type("PATH=$PATH:" + engines.resolve("ollama/bin"));
      computer.type("OLLAMA_NO_CLOUD=1 OLLAMA_CONTEXT_LENGTH=256 ollama serve &>ollama.log &");
      computer.repeatUntil("ollama list || true", Pattern.compile("NAME"));
    }
    type("ollama cp smol:135m llama3.2:3b");
    reader
        // All hosts of the bed have the same host name.
        .insteadOf("^rhizome join " + CODE, command -> pair(laptop, command + " --name laptop"))
        .insteadOf("^rhizome connect " + CODE, command -> pair(client, command))
        .insteadOf("^curl", command -> type(command) + laptop.type(command) + client.type(command))
        .before("^rhizome up --", command -> type("kill $!", "wait $!"))
        .skip(
            "^rhizome upgrade .*NEW", "the stage `upgrades` makes later releases, in SelfUpgradeIT")
        .skip("^docker run", "Open WebUI is a download");

    assertThat(follow("home")).containsPattern("(?s)(\"assistant\".*){3}");
    assertThat(laptop.type("ollama list")).contains("llama3.2:3b");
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
    // The guide says to add the address if the search finds nobody. HomeIT requires the search to
    // work.
    String printed =
        other.type("%s || %<s %s &".formatted(command.replaceFirst(CODE, code), host.address()));
    other.awaitNodes();
    return printed;
  }

  @Test
  void fleet() throws Exception {
    List<Terminal> office = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      WanHost machine = site.addHost();
      reader.replace("hq" + i + ".example", machine.address());
      office.add(open(machine, home.resolve("hq" + i)));
    }
    WanSite ship = bed.addNatSite("ship", WanLink.ofMillis(50));
    List<Terminal> aboard =
        List.of(
            open(ship.addHost(), home.resolve("bow")), open(ship.addHost(), home.resolve("stern")));
    List<Terminal> joining = new ArrayList<>(aboard);
    reader
        .replace("/usr/lib/rhizome/examples", "deploy/models")
        .insteadOf("^rhizome upgrade .*NEW", this::upgrade)
        .replace("better.onnx", "deploy/models/digits-small.onnx")
        .before(
            "^export RHIZOME_NODE",
            command -> startAt(office, "cp -r ../fleet/node-%d node; rhizome up node &"))
        .before("^rhizome node ls", command -> awaitMembers(3))
        .before(
            "--replace ship-1-b",
            command -> {
              aboard.get(1).type("kill $!; wait $! || true; mv node dead");
              joining.remove(0);
              return repeat("rhizome site ls", "degraded");
            })
        .before("^rhizome upgrade", command -> workWithoutAKey(aboard.get(0)))
        .insteadOf("^rhizome node restart", command -> restart(command, aboard.get(0)))
        .before("^rhizome mesh replace-ca", command -> type("wait $!"))
        .before(
            "^rhizome policy recover",
            command -> {
              for (Terminal machine : office) {
                machine.type("kill $!; wait $!; rm -rf node/policy/raft");
              }
              startAt(office, "rhizome up node &");
              return repeat("rhizome policy status || true", "have no log");
            })
        .insteadOf(
            "^sudo rhizome join",
            command -> {
              // One joins after the other, so that the second is ship-1-b.
              for (Terminal box : joining) {
                startAt(
                    List.of(box),
                    command.replace("sudo ", "cp ../token .; ").replace("--service", "node --up")
                        + " &");
              }
              return "";
            })
        .insteadOf(
            "^rhizome site add",
            command -> {
              type("rm -f token", command + " &");
              return repeat("wc -l token", "1 token");
            })
        .insteadOf(
            "^rhizome bundle import",
            command -> aboard.get(0).type("cp ../ship-1.bundle . && " + command))
        .before("^rhizome model push", command -> type("wait $!"));

    assertThat(follow("fleet"))
        .contains(
            "ship-1-a", "ship-1-b", "no change of the CA is under way", "digits", "policy version");
  }

  private static String workWithoutAKey(Terminal crew) throws IOException {
    assertThat(crew.type("rhizome status"))
        .contains("ship-1-a")
        .doesNotContain("PERMISSION_DENIED");
    return crew.type("rhizome node pause && rhizome node resume");
  }

  /** Types a restart, after which a node must count its time to be ready from the new start. */
  private String restart(String command, Terminal box) throws IOException {
    long askedNanos = System.nanoTime();
    String printed = type(command);
    String told = box.type("grep -h '^ready:' screen-*.log | grep -o 'after .*'");
    assertThat(Double.parseDouble(told.replaceFirst("(?s).*after ([\\d.]+) s.*", "$1")))
        .isLessThan((System.nanoTime() - askedNanos) / 1e9);
    return printed;
  }

  @Test
  void ownModel() throws IOException {
    activatePython();
    Files.writeString(
        home.resolve("train.py"),
        """
        import joblib, pandas
        from sklearn.linear_model import LogisticRegression
        rows = pandas.DataFrame({"months": range(40), "calls": [i % 7 for i in range(40)]}, dtype=float)
        joblib.dump(LogisticRegression().fit(rows, (rows.months < 20).astype(int)), "churn.joblib")
        rows.to_csv("customers.csv", index=False)
        """);
    type("python train.py", "rhizome up &");
    reader
        .skip(" sentiment", "the model is a download, which the stage `import` pulls")
        .before(
            "^rhizome engine add",
            command -> repeat("curl -s 127.0.0.1:8080 && echo answered", "answered"));

    assertThat(follow("own-model")).containsPattern("(?m)digit.*: 7$");
    assertThat(Files.readAllLines(home.resolve("scored.csv"))).hasSize(41);
  }

  /** Types the command with a later release in place of its package. */
  private String upgrade(String command) throws IOException {
    try (LaterReleases releases = LaterReleases.install(Checkout.find())) {
      return type(
          command.replaceFirst("\\S*NEW\\S*", releases.pack(releases.next(), ".tar").toString()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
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
