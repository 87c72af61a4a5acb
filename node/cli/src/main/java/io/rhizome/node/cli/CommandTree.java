// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.rhizome.node.cli.access.OperatorCommand;
import io.rhizome.node.cli.access.RetireCommand;
import io.rhizome.node.cli.access.RevokeCommand;
import io.rhizome.node.cli.access.RightsCommand;
import io.rhizome.node.cli.access.RotateKeyCommand;
import io.rhizome.node.cli.access.SiteCommand;
import io.rhizome.node.cli.access.TokenCommand;
import io.rhizome.node.cli.alert.AlertCommand;
import io.rhizome.node.cli.apikey.ConsoleCommand;
import io.rhizome.node.cli.apikey.KeyCommand;
import io.rhizome.node.cli.bundle.BundleCommand;
import io.rhizome.node.cli.certificates.CertifyCommand;
import io.rhizome.node.cli.certificates.ReplaceAuthorityCommand;
import io.rhizome.node.cli.drift.DriftCommand;
import io.rhizome.node.cli.engine.EngineCommand;
import io.rhizome.node.cli.infer.BenchCommand;
import io.rhizome.node.cli.infer.ExplainCommand;
import io.rhizome.node.cli.infer.InferCommand;
import io.rhizome.node.cli.job.JobCommand;
import io.rhizome.node.cli.local.connect.ConnectCommand;
import io.rhizome.node.cli.local.doctor.DoctorCommand;
import io.rhizome.node.cli.local.doctor.LogsCommand;
import io.rhizome.node.cli.local.doctor.RestartCommand;
import io.rhizome.node.cli.local.drift.DriftSetCommand;
import io.rhizome.node.cli.local.gpu.GpuCommand;
import io.rhizome.node.cli.local.pod.PodCommand;
import io.rhizome.node.cli.local.setup.ConfigCommand;
import io.rhizome.node.cli.local.setup.HealthCommand;
import io.rhizome.node.cli.local.setup.InitCommand;
import io.rhizome.node.cli.local.setup.JoinCommand;
import io.rhizome.node.cli.local.setup.LeaveCommand;
import io.rhizome.node.cli.local.setup.ReplaceKeyCommand;
import io.rhizome.node.cli.local.setup.SealCommand;
import io.rhizome.node.cli.local.setup.UpCommand;
import io.rhizome.node.cli.mesh.EventsCommand;
import io.rhizome.node.cli.mesh.NodesCommand;
import io.rhizome.node.cli.mesh.RequestsCommand;
import io.rhizome.node.cli.mesh.StatusCommand;
import io.rhizome.node.cli.mesh.TopCommand;
import io.rhizome.node.cli.model.PinCommand;
import io.rhizome.node.cli.model.UnpinCommand;
import io.rhizome.node.cli.options.CommandGroup;
import io.rhizome.node.cli.pairing.PairCommand;
import io.rhizome.node.cli.pipeline.PipelineCommand;
import io.rhizome.node.cli.placement.DrainCommand;
import io.rhizome.node.cli.placement.PauseCommand;
import io.rhizome.node.cli.placement.PlacementCommand;
import io.rhizome.node.cli.placement.ResumeCommand;
import io.rhizome.node.cli.policy.ApplyCommand;
import io.rhizome.node.cli.policy.AuditCommand;
import io.rhizome.node.cli.policy.DeleteCommand;
import io.rhizome.node.cli.policy.DiffCommand;
import io.rhizome.node.cli.policy.GetCommand;
import io.rhizome.node.cli.policy.HistoryCommand;
import io.rhizome.node.cli.policy.KindRemoveCommand;
import io.rhizome.node.cli.policy.PolicyCommand;
import io.rhizome.node.cli.policy.RollbackCommand;
import io.rhizome.node.cli.policy.SchemaCommand;
import io.rhizome.node.cli.rollout.RolloutCommand;
import io.rhizome.node.cli.upgrade.UpgradeCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Arranges the commands under their nouns, with the same aliases for each noun's verbs. */
final class CommandTree {
  /** Verbs that mean the same. A noun that has one of them takes the others too. */
  static final List<List<String>> SYNONYMS =
      List.of(
          List.of("ls", "list"),
          List.of("rm", "delete", "remove"),
          List.of("add", "create"),
          List.of("show", "status"));

  private static final List<Class<?>> TOP_LEVEL =
      List.of(
          UpCommand.class,
          PairCommand.class,
          JoinCommand.class,
          LeaveCommand.class,
          StatusCommand.class,
          DoctorCommand.class,
          ConsoleCommand.class,
          ModelCommand.class,
          EngineCommand.class,
          GpuCommand.class,
          InferCommand.class,
          ConnectCommand.class,
          NodeCommand.class,
          SiteCommand.class,
          ApplyCommand.class,
          KeyCommand.class,
          TokenCommand.class,
          MeshCommand.class,
          PolicyCommand.class,
          OperatorCommand.class,
          PlacementCommand.class,
          RolloutCommand.class,
          UpgradeCommand.class,
          BundleCommand.class,
          JobCommand.class,
          PipelineCommand.class,
          AlertCommand.class,
          DriftCommand.class,
          ConfigCommand.class,
          PodCommand.class,
          SimCommand.class,
          PlanToolCommand.class,
          PrepareCommand.class,
          VersionCommand.class,
          CompletionCommand.class,
          ManualCommand.class,
          HelpCommand.class);

  /** The verbs whose classes lie outside of their noun's package. */
  private static final List<Verb> VERBS =
      List.of(
          new Verb("node", "ls", NodesCommand.class),
          new Verb("node", "health", HealthCommand.class),
          new Verb("node", "logs", LogsCommand.class),
          new Verb("node", "restart", RestartCommand.class),
          new Verb("node", "drain", DrainCommand.class),
          new Verb("node", "pause", PauseCommand.class),
          new Verb("node", "resume", ResumeCommand.class),
          new Verb("node", "retire", RetireCommand.class),
          new Verb("node", "revoke", RevokeCommand.class),
          new Verb("node", "rights", RightsCommand.class),
          new Verb("node", "replace-key", ReplaceKeyCommand.class),
          new Verb("node", "certify", CertifyCommand.class),
          new Verb("node", "seal", SealCommand.class),
          new Verb("mesh", "init", InitCommand.class),
          new Verb("mesh", "top", TopCommand.class),
          new Verb("mesh", "events", EventsCommand.class),
          new Verb("mesh", "requests", RequestsCommand.class),
          new Verb("mesh", "rotate-key", RotateKeyCommand.class),
          new Verb("mesh", "replace-ca", ReplaceAuthorityCommand.class),
          new Verb("model", "pin", PinCommand.class),
          new Verb("model", "unpin", UnpinCommand.class),
          new Verb("model", "explain", ExplainCommand.class),
          new Verb("model", "bench", BenchCommand.class),
          new Verb("drift", "set", DriftSetCommand.class),
          new Verb("policy", "ls", GetCommand.class),
          new Verb("policy", "apply", ApplyCommand.class),
          new Verb("policy", "diff", DiffCommand.class),
          new Verb("policy", "rm", DeleteCommand.class),
          new Verb("policy", "history", HistoryCommand.class),
          new Verb("policy", "rollback", RollbackCommand.class),
          new Verb("policy", "audit", AuditCommand.class),
          new Verb("policy", "schema", SchemaCommand.class),
          new Verb("operator", "rm", RevokeCommand.class),
          new Verb("placement", "rm", KindRemoveCommand.class),
          new Verb("rollout", "rm", KindRemoveCommand.class),
          new Verb("pipeline", "rm", KindRemoveCommand.class));

  /** The commands that stand in for a synonym that their noun lacks. */
  private static final Map<String, List<String>> FURTHER_ALIASES =
      Map.of(
          "node retire", List.of("rm"),
          "placement status", List.of("ls"),
          "rollout status", List.of("ls"));

  /** The help of commands that several nouns share, and the flag that this noun has no use for. */
  private static final Map<String, OwnHelp> OWN_HELP =
      Map.of(
          "operator rm",
              new OwnHelp("Permanently revoke an operator, and rotate the mesh key.", "--operator"),
          "placement rm", new OwnHelp("Delete a Placement.", "--force"),
          "rollout rm", new OwnHelp("Delete a Rollout.", "--force"),
          "pipeline rm", new OwnHelp("Delete a Pipeline.", ""));

  private record OwnHelp(String description, String hiddenFlag) {
    void applyTo(CommandSpec command) {
      command.usageMessage().description(description);
      if (!hiddenFlag.isEmpty()) {
        OptionSpec flag = command.findOption(hiddenFlag);
        command.remove(flag).addOption(flag.toBuilder().hidden(true).build());
      }
    }
  }

  private record Verb(String noun, String name, Class<?> type) {}

  /** {@code rhizome node ...}. */
  @Command(
      name = "node",
      description = "List, drain, pause, restart and remove nodes, and read their logs.")
  static final class NodeCommand extends CommandGroup {}

  /** {@code rhizome mesh ...}. */
  @Command(name = "mesh", description = "Found a mesh of several nodes, and watch its traffic.")
  static final class MeshCommand extends CommandGroup {}

  private CommandTree() {}

  /** Adds the invoked command only, if it is known, because loading all takes half a second. */
  static void addNeeded(CommandLine root, String word) {
    if (!List.of(HelpCommand.NAME, CompletionCommand.NAME, ManualCommand.NAME).contains(word)) {
      TOP_LEVEL.stream().filter(type -> name(type).equals(word)).forEach(type -> add(root, type));
    }
    if (root.getSubcommands().isEmpty()) {
      TOP_LEVEL.forEach(type -> add(root, type));
    }
  }

  private static void add(CommandLine root, Class<?> type) {
    CommandLine noun = new CommandLine(type);
    for (Verb verb : VERBS) {
      if (verb.noun().equals(name(type))) {
        CommandLine command = new CommandLine(verb.type());
        command.getCommandSpec().name(verb.name());
        Optional.ofNullable(OWN_HELP.get(verb.noun() + " " + verb.name()))
            .ifPresent(help -> help.applyTo(command.getCommandSpec()));
        noun.addSubcommand(command);
      }
    }
    verbs(noun).forEach(verb -> addAliases(noun, verb.getCommandSpec()));
    root.addSubcommand(noun);
  }

  private static void addAliases(CommandLine noun, CommandSpec verb) {
    List<String> names =
        Stream.of(
                List.of(verb.name()),
                List.of(verb.aliases()),
                FURTHER_ALIASES.getOrDefault(noun.getCommandName() + " " + verb.name(), List.of()))
            .flatMap(List::stream)
            .toList();
    Stream<String> synonyms =
        SYNONYMS.stream()
            .filter(group -> group.stream().anyMatch(names::contains))
            .flatMap(List::stream)
            .filter(name -> !noun.getSubcommands().containsKey(name));
    verb.aliases(Stream.concat(names.stream().skip(1), synonyms).distinct().toArray(String[]::new));
  }

  /** Lists a command's subcommands, each once although it has aliases. */
  static List<CommandLine> verbs(CommandLine command) {
    return command.getSubcommands().values().stream().distinct().toList();
  }

  private static String name(Class<?> type) {
    return type.getAnnotation(Command.class).name();
  }
}
