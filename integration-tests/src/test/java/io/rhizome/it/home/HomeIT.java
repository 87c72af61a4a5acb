// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.home;

import static io.rhizome.it.home.TerminalWindow.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LaterReleases;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the guide to two computers at home. The user types only what a terminal has printed, and
 * the machines share no file.
 *
 * <p>{@code RHIZOME_REAL_ENGINES} names a directory that {@code .ci/install-engines} filled, and
 * {@code RHIZOME_OPENAI_PYTHON} a Python with the package {@code openai}. Without them the test is
 * skipped, and says so. It takes the archive that {@code deploy/install} names, unless {@code
 * RHIZOME_PACKAGES} names a directory that {@code deploy/package} wrote.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: mvn -Pnightly verify")
final class HomeIT {
  private static final String CODE = "[0-9a-z]{4}-[0-9a-z]{4}-[0-9a-z]{4}";
  private static final String BASE_URL = "OPENAI_BASE_URL=http://127.0.0.1:8000/v1";

  /** Each model is on one machine only, so an answer shows which Ollama was reached. */
  private static final String DESKTOP_MODEL = "smol:135m";

  private static final String LAPTOP_MODEL = "tiny:135m";

  private final Checkout checkout = Checkout.find();
  private final List<HomeMachine> machines = new ArrayList<>();
  @TempDir Path dir;
  private Path engines;
  private String python;
  private LaterReleases releases;
  private WanBed bed;
  private WanSite network;
  private HomeMachine desktop;
  private HomeMachine laptop;
  private HomeMachine third;

  @BeforeEach
  void install() throws IOException, InterruptedException {
    WanBed.missing().ifPresent(Assumptions::abort);
    engines = Path.of(System.getenv().getOrDefault("RHIZOME_REAL_ENGINES", "")).toAbsolutePath();
    python = System.getenv().getOrDefault("RHIZOME_OPENAI_PYTHON", "");
    if (python.isEmpty() || !Files.exists(engines.resolve("smol-q8.gguf"))) {
      String why =
          "it needs RHIZOME_OPENAI_PYTHON, and RHIZOME_REAL_ENGINES from .ci/install-engines";
      System.out.println("SKIPPED HomeIT: " + why);
      Assumptions.abort(why);
    }
    Optional<Path> given = LaterReleases.givenArchive();
    Path archive = given.isPresent() ? given.get() : installFromCheckout();
    assertThat(archive.getFileName().toString()).matches("rhizome-[0-9.]+-linux-\\w+\\.tar\\.gz");
    releases = LaterReleases.unpack(archive);
    bed = WanBed.open();
    network = bed.addNatSite("home", WanLink.UNSHAPED);
    network.cut();
    desktop = addMachine("desktop");
    laptop = addMachine("laptop");
    third = addMachine("third");
  }

  /** Returns the archive for other machines, which is the last line that the command prints. */
  private Path installFromCheckout() throws IOException, InterruptedException {
    Path home = dir.resolve("builder");
    List<String> command =
        List.of(
            "env",
            "HOME=" + home,
            "MAVEN_REPOSITORY=" + System.getProperty("maven.repository", ""),
            "deploy/install",
            "--from",
            checkout.distribution().toString());
    List<String> printed =
        Command.run(checkout.root(), LIMIT.multipliedBy(2), command)
            .orThrow()
            .out()
            .lines()
            .toList();
    assertThat(home.resolve(".local/bin/rhizome")).isExecutable();
    return Path.of(printed.get(printed.size() - 1).strip());
  }

  @AfterEach
  void stopAndPrintTheDialogue() {
    machines.forEach(HomeMachine::killPrograms);
    if (bed != null) {
      bed.close();
    }
    if (releases != null) {
      releases.close();
    }
    machines.forEach(machine -> System.out.println(machine.screens()));
  }

  @Test
  void threeCommandsMakeAMeshThatOutlivesASleepAndItsFirstMachine() throws Exception {
    desktop.startOllama(engines, "smol");
    laptop.startOllama(engines, "tiny");

    String recoveryCode = threeCommandsLeadToAnAnswer();
    theLaptopSleepsAndWakesAtANewAddress();
    theLaptopEnrollsAMachineWithoutTheDesktop(recoveryCode);

    for (HomeMachine machine : machines) {
      hasHeardNothingOfModelFiles(machine);
    }
  }

  /** Only the desktop votes, and neither node has a model of the other. */
  @Test
  void oneCommandUpgradesBothNodes() throws Exception {
    desktop.startOllama(engines, "smol");
    laptop.startOllama(engines, "tiny");
    var _ = threeCommandsLeadToAnAnswer();
    LaterReleases.Tree release = releases.next();

    String upgraded = desktop.type("rhizome upgrade " + releases.pack(release, ".tar")).finish();

    assertThat(upgraded).contains("completed", "2 of 2 nodes run it");
    for (HomeMachine machine : List.of(desktop, laptop)) {
      assertThat(machine.type("rhizome version").finish()).contains(release.version());
      assertThat(machine.screens()).doesNotContain(" INFO ");
    }
    awaitModels(third, DESKTOP_MODEL, LAPTOP_MODEL);
    awaitChat(third, DESKTOP_MODEL);
    awaitChat(third, LAPTOP_MODEL);
    assertThat(laptop.type("rhizome status").finish()).contains("Ollama at", "2 usable of 2");
  }

  private HomeMachine addMachine(String name) throws IOException, InterruptedException {
    HomeMachine machine =
        new HomeMachine(network.addHost(), dir.resolve(name), releases.installation());
    machines.add(machine);
    return machine;
  }

  /** Returns the recovery code. */
  private String threeCommandsLeadToAnAnswer() throws IOException, InterruptedException {
    TerminalWindow up = desktop.type("rhizome up");
    TerminalWindow join = laptop.type(up.read("(rhizome join " + CODE + ")"));
    TerminalWindow connect = third.type(up.read("(rhizome connect " + CODE + ")", 2));
    assertThat(connect.read("(OPENAI_BASE_URL=\\S+)\n")).isEqualTo(BASE_URL);
    assertThat(join.read("ready: node (\\S+) ")).isEqualTo("laptop");
    assertThat(up.read("ready: node (\\S+) ")).isEqualTo("desktop");

    awaitModels(third, DESKTOP_MODEL, LAPTOP_MODEL);
    chat(third, DESKTOP_MODEL, LAPTOP_MODEL);

    assertThat(List.of(up.screen(), join.screen())).allMatch(screen -> screen.contains(BASE_URL));
    assertThat(laptop.type("rhizome status").finish()).contains("Ollama at", "2 usable of 2");
    return up.read("recovery code: (\\S+)\n");
  }

  private void theLaptopSleepsAndWakesAtANewAddress() throws IOException, InterruptedException {
    laptop.sleep();
    awaitModels(third, DESKTOP_MODEL);

    laptop.wakeAtNewAddress();

    awaitModels(third, DESKTOP_MODEL, LAPTOP_MODEL);
    awaitModels(laptop, DESKTOP_MODEL, LAPTOP_MODEL);
    awaitChat(third, LAPTOP_MODEL);
    awaitChat(laptop, DESKTOP_MODEL);
  }

  private void theLaptopEnrollsAMachineWithoutTheDesktop(String recoveryCode) throws Exception {
    desktop.switchOff();
    awaitModels(third, LAPTOP_MODEL);
    awaitChat(third, LAPTOP_MODEL);

    String status =
        patiently()
            .until(
                () -> laptop.type("rhizome status").finish(),
                screen -> screen.contains("policy is frozen"));
    Matcher remedy = Pattern.compile("`(rhizome policy recover[^`]*)`").matcher(status);
    assertThat(remedy.find()).as(status).isTrue();
    TerminalWindow recover = laptop.type(remedy.group(1));
    recover.read("(?i)(recovery code): ");
    recover.typeLine(recoveryCode);
    recover.finish();

    HomeMachine newcomer = addMachine("newcomer");
    TerminalWindow join =
        newcomer.type(laptop.type("rhizome pair").read("(rhizome join " + CODE + ")"));
    assertThat(join.read("ready: node (\\S+) ")).isEqualTo("newcomer");
    awaitModels(newcomer, LAPTOP_MODEL);
    chat(newcomer, LAPTOP_MODEL);
  }

  /** Waits until the machine's own port lists these two models, or only this one. */
  private void awaitModels(HomeMachine machine, String... models) {
    patiently()
        .untilAsserted(() -> {
          Command list =
              machine.run("curl", "-fsS", "--max-time", "60", "127.0.0.1:8000/v1/models");
          assertThat(list.exit()).as(list.err()).isZero();
          assertThat(list.json().path("data"))
              .extracting(model -> model.at("/aliases/0").asText())
              .containsExactlyInAnyOrder(models);
        });
  }

  private static ConditionFactory patiently() {
    return Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .atMost(LIMIT);
  }

  /** Repeats a chat, which may fail while the nodes learn of a change of the network. */
  private void awaitChat(HomeMachine machine, String model) {
    patiently().untilAsserted(() -> chat(machine, model));
  }

  /** Has the stock client ask each model once, with no setting but the printed base URL. */
  private void chat(HomeMachine machine, String... models)
      throws IOException, InterruptedException {
    Path script = checkout.root().resolve("integration-tests/src/test/python/home_chat.py");
    List<String> words = new ArrayList<>(List.of(BASE_URL, "OPENAI_API_KEY=unused"));
    words.addAll(List.of(python, script.toString()));
    words.addAll(List.of(models));

    Command asked = machine.run(words.toArray(String[]::new));

    assertThat(asked.exit()).as(asked.err()).isZero();
    assertThat(asked.out().lines())
        .hasSameSizeAs(models)
        .allMatch(answer -> answer.contains("Paris"));
  }

  private static void hasHeardNothingOfModelFiles(HomeMachine machine) throws IOException {
    assertThat(machine.screens()).doesNotContainPattern("(?i)\\b(onnx|manifest|evict|snapshot)");
    try (Stream<Path> files = Files.walk(machine.home())) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .noneMatch(name -> name.matches(".*(djl|onnx|torch|tokenizers).*"));
    }
  }
}
