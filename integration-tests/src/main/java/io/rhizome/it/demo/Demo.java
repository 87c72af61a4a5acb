// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.DigitsAccuracy;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.ReportTable;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;

/**
 * The demo: five nodes in three sites classify digits, survive a kill -9, compare sentences and
 * chat. The exit status is 0 if all checks passed, 1 on failure and 2 on a usage error.
 */
public final class Demo {
  private static final int NODES = 5;
  private static final List<String> SITES = List.of("north", "south", "east");
  private static final int PUSHED_TO = 1;
  private static final int LOADED_ON = 4;
  private static final int BYSTANDER = 2;
  private static final int READER = 3;
  private static final String SENTENCES = "sentences";
  private static final Duration CALL_LIMIT = Duration.ofSeconds(5);

  private final Checkout checkout;
  private final LocalMesh mesh;
  private final Digits digits;
  private final Narrator narrator;

  private Demo(Checkout checkout, LocalMesh mesh, Digits digits, Narrator narrator) {
    this.checkout = checkout;
    this.mesh = mesh;
    this.digits = digits;
    this.narrator = narrator;
  }

  /**
   * Runs the demo. The arguments are {@code [--stay] [--json] [--from DIR]}, where DIR is an
   * installation to run in place of the build.
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(args));
    int from = words.indexOf("--from");
    if (from >= 0 && from + 1 < words.size()) {
      System.setProperty(Checkout.INSTALLATION, words.get(from + 1));
      words.subList(from, from + 2).clear();
    }
    boolean stay = words.contains("--stay");
    boolean json = words.contains("--json");
    if (words.size() != (stay ? 1 : 0) + (json ? 1 : 0)) {
      System.err.println("usage: deploy/demo [--stay] [--json] [--from DIR]");
      System.exit(2);
    }
    System.exit(run(stay, json) ? 0 : 1);
  }

  private static boolean run(boolean stay, boolean json) throws IOException, InterruptedException {
    Narrator narrator = new Narrator(System.out);
    Checkout checkout = Checkout.find();
    Digits digits = Digits.read(checkout.digitsTest());
    PortPlan ports =
        stay ? PortPlan.preferDocumented(NODES, new Random()) : PortPlan.free(NODES, new Random());
    narrator.text("Rhizome: five nodes, three sites, one machine, no hub\n");
    narrator.step("creating a mesh: identities, roster, keys");
    Map<String, Object> summary = new LinkedHashMap<>();
    boolean passed = false;
    // The default Placement would add copies for the load, before the scene that is about them.
    try (LocalMesh mesh = LocalMesh.create(checkout, NODES, SITES, ports)) {
      if (!stay) {
        mesh.useQuickJit();
      }
      try {
        passed = new Demo(checkout, mesh, digits, narrator).runSteps(summary);
      } catch (RuntimeException e) {
        narrator.step("the demo aborted: %s", e);
        narrator.text(mesh.logTails() + "\n");
        summary.put("error", e.toString());
      }
      summary.put("held", passed);
      summary.put("seconds", Math.round(narrator.seconds() * 10) / 10.0);
      if (stay && passed) {
        stay(checkout, mesh, narrator);
      }
    }
    narrator.step(
        passed ? "all checks passed; all nodes stopped" : "THE DEMO FAILED; nodes stopped");
    if (json) {
      System.out.println(new ObjectMapper().writeValueAsString(summary));
    }
    return passed;
  }

  /** Runs all steps and returns true if all checks passed. */
  private boolean runSteps(Map<String, Object> summary) throws IOException, InterruptedException {
    start();
    spreadTheModel();
    boolean accurate = askEveryNode(summary);
    HolderOutage outage = HolderOutage.of(mesh, digits, LOADED_ON, narrator);
    summary.put("answers_at_survivors", outage.answers());
    summary.put("failures_at_survivors", outage.failures());
    summary.put("lost_through_killed_node", outage.lost());
    summary.put("slowest_answer_ms", outage.slowest().toMillis());
    summary.put("restart_s", outage.restart().toMillis() / 1e3);
    summary.put("serves_again", outage.servesAgain());
    boolean imageClassified = askWithImage(summary);
    boolean understood = askWithSentences(summary);
    CascadeScene.Tally cascade = CascadeScene.run(checkout, mesh, digits, narrator);
    summary.put("cascade_right", cascade.right());
    summary.put("cascade_escalated", cascade.escalated());
    Set<String> sites = PlacementScene.run(mesh, SITES, narrator);
    summary.put("placed_at_sites", sites);
    boolean placed = sites.containsAll(SITES);
    boolean continued = ChatScene.run(mesh, narrator);
    summary.put("chat_continued", continued);

    narrator.step("results");
    verdict(accurate, "every node answers as PyTorch does");
    verdict(outage.failures() == 0, "no request that entered at a survivor failed");
    verdict(outage.servesAgain(), "the killed node came back and serves");
    verdict(imageClassified, "an image is classified through a node without the model");
    verdict(understood, "the sentence with the same meaning scores highest");
    verdict(
        cascade.paysOff(digits),
        "a cascade is nearly as accurate as its large model, and rarely needs it");
    verdict(placed, "one Placement brought the model to every site");
    verdict(continued, "a chat outlived the node that began its answer");
    return accurate
        && continued
        && outage.failures() == 0
        && outage.servesAgain()
        && imageClassified
        && understood
        && cascade.paysOff(digits)
        && placed;
  }

  private void verdict(boolean passed, String what) {
    narrator.line("%s  %s", passed ? "passed" : "FAILED", what);
  }

  private void start() throws IOException, InterruptedException {
    narrator.step("starting %d nodes, one process each", NODES);
    mesh.startAll();
    mesh.awaitMembers();
    Map<String, NodeInfo> known = new TreeMap<>();
    for (NodeInfo node :
        mesh.client(1)
            .admin(CALL_LIMIT)
            .listNodes(ListNodesRequest.getDefaultInstance())
            .getNodesList()) {
      known.put(node.getApiAddress(), node);
    }
    ReportTable table = new ReportTable("node", "site", "clients call", "id", "pid");
    for (NodeProcess node : mesh.nodes()) {
      NodeInfo info = known.getOrDefault(node.address(), NodeInfo.getDefaultInstance());
      table.row(
          node.name(),
          info.getLabelsOrDefault("site", "?"),
          node.address(),
          info.getNodeId().isEmpty() ? "?" : info.getNodeId().substring(0, 8),
          node.pid());
    }
    narrator.text(table);
    narrator.line("each of them knows the other %d", NODES - 1);
  }

  private void spreadTheModel() throws IOException, InterruptedException {
    narrator.step("pushing the digits model to %s", mesh.node(PUSHED_TO).name());
    Path model = checkout.digitsModel();
    if (!checkout.hasLibtorch()) {
      narrator.line("this installation has no libtorch, so the demo uses the same model as ONNX");
      model = model.resolveSibling("digits.onnx");
    }
    mesh.pushDigits(PUSHED_TO, model, Digits.MODEL, Digits.steps());
    narrator.step(
        "loading it on %s, which fetches it from %s and checks digest and signer",
        mesh.node(LOADED_ON).name(), mesh.node(PUSHED_TO).name());
    mesh.load(LOADED_ON, Digits.MODEL);
    mesh.awaitHolders(Digits.MODEL, 2);
    narrator.line("every node knows both holders");
  }

  private boolean askEveryNode(Map<String, Object> summary) {
    narrator.step(
        "asking every node for all %d held-out digits; PyTorch itself gets %d right",
        digits.size(), digits.correctInPyTorch());
    Map<String, DigitsAccuracy> accuracies = new LinkedHashMap<>();
    for (int i = 1; i <= NODES; i++) {
      DigitsAccuracy accuracy = DigitsAccuracy.of(digits, mesh.client(i));
      accuracies.put(mesh.node(i).name(), accuracy);
      narrator.line(
          "%s  %d of %d right, logits at most %.1e from PyTorch's",
          mesh.node(i).name(), accuracy.right(), digits.size(), accuracy.difference());
    }
    ReportTable paths = new ReportTable("by way of", "answers");
    Map<String, Integer> right = new LinkedHashMap<>();
    Map<String, Integer> served = new TreeMap<>();
    accuracies.forEach((name, accuracy) -> {
      right.put(name, accuracy.right());
      accuracy.paths().forEach(paths::row);
      accuracy.servedBy().forEach((by, count) -> served.merge(by, count, Integer::sum));
    });
    ReportTable engines = new ReportTable("served by", "answers");
    served.forEach(engines::row);
    narrator.text("\n" + paths + "\n" + engines);
    summary.put("images", digits.size());
    summary.put("right_in_pytorch", digits.correctInPyTorch());
    summary.put("right", right);
    summary.put(
        "max_logit_difference",
        accuracies.values().stream().mapToDouble(DigitsAccuracy::difference).max().orElse(0));
    summary.put("served_by", served);
    return accuracies.values().stream().allMatch(accuracy -> accuracy.matches(digits));
  }

  private boolean askWithImage(Map<String, Object> summary)
      throws IOException, InterruptedException {
    Path image = checkout.sevenImage();
    narrator.step(
        "sending an image of a seven, %d bytes, to %s with the CLI",
        Files.size(image), mesh.node(BYSTANDER).name());
    Command answer =
        mesh.rhizome(
            "infer",
            Digits.MODEL,
            "--input",
            image.toString(),
            "--node",
            mesh.node(BYSTANDER).address());
    String output = (answer.out() + answer.err()).strip();
    output.lines().forEach(line -> narrator.line("%s", line));
    summary.put("picture", output.lines().findFirst().orElse(""));
    return answer.exit() == 0 && output.startsWith("7 (");
  }

  private boolean askWithSentences(Map<String, Object> summary)
      throws IOException, InterruptedException {
    String meant = "A kitten naps on the couch.";
    List<String> texts =
        List.of("The cat is sleeping on the sofa.", "The stock market fell today.", meant);
    narrator.step(
        "pushing a sentence encoder to %s, and asking %s which sentence means the same as \"%s\"",
        mesh.node(READER).name(), mesh.node(BYSTANDER).name(), texts.get(0));
    Path model = SentenceModel.unpack(mesh.directory().resolve(SENTENCES));
    mesh.operate(READER, "model", "push", model.toString(), "--name", SENTENCES);
    mesh.awaitHolders(SENTENCES, 1);
    List<String> words = new ArrayList<>(List.of("infer", SENTENCES));
    texts.forEach(text -> words.addAll(List.of("--text", text)));
    Command answer = mesh.ask(BYSTANDER, words.toArray(String[]::new));
    String output = (answer.out() + answer.err()).strip();
    output.lines().forEach(line -> narrator.line("%s", line));
    summary.put("sentences", output.lines().toList());
    return answer.exit() == 0 && mostAlike(output).endsWith(meant);
  }

  /** Returns the line, such as {@code 0.742 A text}, with the highest score, or an empty string. */
  private static String mostAlike(String output) {
    return output
        .lines()
        .map(String::strip)
        .filter(line -> line.matches("-?[0-9]\\.[0-9]+ .*"))
        .max(Comparator.comparingDouble(line -> Double.parseDouble(line.split(" ", 2)[0])))
        .orElse("");
  }

  private static void stay(Checkout checkout, LocalMesh mesh, Narrator narrator)
      throws InterruptedException {
    Path launcher = checkout.launcher();
    String rhizome =
        (launcher.startsWith(checkout.root()) ? checkout.root().relativize(launcher) : launcher)
            + " ";
    String entry = " --node " + mesh.node(2).address();
    String proof = " --operator-key " + mesh.operatorKey();
    NodeProcess victim = mesh.node(PUSHED_TO);
    List<String> commands = new ArrayList<>();
    commands.add(rhizome + "node ls" + entry);
    commands.add(rhizome + "model ls" + entry);
    commands.add(
        rhizome
            + "infer digits --input "
            + checkout.root().relativize(checkout.sevenImage())
            + entry);
    commands.add(rhizome + "status" + entry);
    commands.add(rhizome + "model load digits --on " + mesh.node(2).name() + entry + proof);
    commands.add((Checkout.WINDOWS ? "taskkill /f /t /pid " : "kill -9 ") + victim.pid());
    commands.add(rhizome + "up " + victim.directory());
    narrator.step("the mesh stays up until Ctrl-C; from the checkout, try");
    commands.forEach(command -> narrator.text("  " + command + "\n"));
    new CountDownLatch(1).await();
  }
}
