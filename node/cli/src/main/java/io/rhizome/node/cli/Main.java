// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.Status;
import io.rhizome.client.calls.CommandLoops;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.StandardStreams;
import io.rhizome.node.cli.output.TerminalWriter;
import io.rhizome.node.policy.pairing.PairingCode;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.security.Security;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The {@code rhizome} command. Exit status: 0 done, 1 failed, 2 wrong usage. */
@Command(
    name = "rhizome",
    description = "A peer-to-peer mesh for AI inference.",
    versionProvider = VersionCommand.class)
public final class Main implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  boolean help;

  @Option(names = "--version", versionHelp = true, description = "Print the version.")
  boolean version;

  @Option(
      names = "--debug",
      scope = ScopeType.INHERIT,
      description = "Show the stack trace of an error.")
  boolean debug;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "missing command; list commands with: `rhizome help`");
  }

  /** Runs one command and ends the process with its exit status. */
  public static void main(String[] args) {
    boolean runsNode = runsNode(args);
    Preloader.start(runsNode);
    // Commands that run no node log only warnings. Must be set before Logback initialises.
    if (!runsNode) {
      System.setProperty("rhizome.log", "warn");
    }
    // The JVM caches failed DNS lookups for 10 s, too long for a node that regains its network.
    // Callers limit their own lookup rate.
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
    PrintWriter out = StandardStreams.out();
    PrintWriter err = StandardStreams.err();
    Main main = new Main();
    CommandLine commands = commands(main, commandName(args).orElse(""));
    // The next call waits for the preloader's first step, so the commands are built before it.
    GrpcLogs.silence(runsNode);
    IntSupplier command = () -> main.execute(commands, out, err, args);
    // A node would keep the loops of its join for as long as it runs.
    System.exit(runsNode ? command.getAsInt() : CommandLoops.run(command));
  }

  /** Runs one command in this process. */
  public static int run(PrintWriter standardOut, PrintWriter standardError, String... args) {
    Main main = new Main();
    CommandLine commands = commands(main, commandName(args).orElse(""));
    return main.execute(commands, standardOut, standardError, args);
  }

  private int execute(
      CommandLine commands, PrintWriter standardOut, PrintWriter standardError, String... args) {
    PrintWriter out = new TerminalWriter(standardOut);
    PrintWriter err = new TerminalWriter(standardError);
    commands.setOut(out);
    commands.setErr(err);
    commands.setCaseInsensitiveEnumValuesAllowed(true);
    commands.setParameterExceptionHandler((e, given) -> {
      err.println(
          "rhizome: "
              + unknownCommand(e)
                  .map(word -> "unknown command '" + word + "'")
                  .orElse(e.getMessage()));
      printHint(e, err);
      return CommandLine.ExitCode.USAGE;
    });
    commands.setExecutionStrategy(parsed -> {
      refuseUnknownCommand(parsed);
      return new CommandLine.RunLast().execute(parsed);
    });
    AtomicBoolean unreachable = new AtomicBoolean();
    commands.setExecutionExceptionHandler((e, command, parsed) -> {
      // A followed log has no end, and a report has one file.
      if (e instanceof NodeChoice.SeveralNodesException several
          && Stream.of("--follow", "--report")
              .noneMatch(command.getParseResult()::hasMatchedOption)) {
        return runOnEach(several, parsed.expandedArgs(), standardOut, standardError);
      }
      unreachable.set(Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE);
      if (debug) {
        StringWriter trace = new StringWriter();
        e.printStackTrace(new PrintWriter(trace, true));
        trace.toString().lines().forEach(line -> err.println(line.replace("\t", "    ")));
      }
      List<String> problems =
          e instanceof ConfigException config ? config.problems() : List.of(ErrorText.of(e));
      err.println("rhizome: " + problems.get(0));
      problems.stream().skip(1).forEach(err::println);
      err.flush();
      return ExitStatus.FAILED;
    });
    int status = commands.execute(args);
    if (status == ExitStatus.FAILED && !unreachable.get()) {
      List<CommandLine> invoked = commands.getParseResult().asCommandLineList();
      Typos.nearestModel(invoked.get(invoked.size() - 1).getCommandSpec())
          .ifPresent(near -> err.println("did you mean the model '" + near + "'?"));
    }
    out.flush();
    err.flush();
    return status;
  }

  /** Runs a command for one node after another. A failure does not stop it. */
  private static int runOnEach(
      NodeChoice.SeveralNodesException several,
      List<String> args,
      PrintWriter out,
      PrintWriter err) {
    PrintWriter headings = new TerminalWriter(args.contains("--json") ? err : out);
    int status = 0;
    for (NodeInfo node : several.nodes()) {
      headings.println("== " + NodeChoice.name(node));
      headings.flush();
      status = Math.max(status, run(out, err, several.argumentsFor(node, args)));
    }
    return status;
  }

  private static boolean runsNode(String... args) {
    String command = commandName(args).orElse("");
    return command.equals("up")
        || List.of(args).contains("--up")
        || (command.equals("join") && Stream.of(args).anyMatch(PairingCode::isValid));
  }

  private static Optional<String> commandName(String... args) {
    return Stream.of(args).filter(arg -> !arg.startsWith("-")).findFirst();
  }

  /** Returns the root with the commands that a first word needs; all of them for an empty one. */
  static CommandLine commands(Main main, String word) {
    CommandLine commands = new CommandLine(main);
    CommandTree.addNeeded(commands, word);
    HelpScreens.install(commands);
    // A tool parses everything after its name, including options.
    commands.getSubcommands().values().stream()
        .filter(command -> command.getCommand() instanceof ToolCommand)
        .forEach(tool -> tool.setStopAtPositional(true));
    return commands;
  }

  /** Refuses an unknown command beside {@code --help}, with which picocli accepts any word. */
  private static void refuseUnknownCommand(CommandLine.ParseResult parsed) {
    for (CommandLine command : parsed.asCommandLineList()) {
      List<String> words = command.getUnmatchedArguments();
      if (!words.isEmpty()
          && !words.get(0).startsWith("-")
          && !command.getSubcommands().isEmpty()) {
        throw new UnmatchedArgumentException(command, words);
      }
    }
  }

  private static Optional<String> unknownCommand(ParameterException e) {
    return e instanceof UnmatchedArgumentException unmatched
            && !unmatched.isUnknownOption()
            && !e.getCommandLine().getSubcommands().isEmpty()
        ? Optional.of(unmatched.getUnmatched().get(0))
        : Optional.empty();
  }

  private static void printHint(ParameterException e, PrintWriter err) {
    CommandLine command = e.getCommandLine();
    Optional<String> unknown = unknownCommand(e);
    if (unknown.isPresent()) {
      String prefix = "did you mean: ";
      for (String near : Typos.nearestCommands(command, unknown.get())) {
        err.println(prefix + near);
        prefix = "          or: ";
      }
    } else if (UnmatchedArgumentException.printSuggestions(e, err)) {
      return;
    }
    err.println("try: " + command.getCommandSpec().qualifiedName(" ") + " --help");
  }

  /** Holds gRPC's loggers: java.util.logging loses the level of a garbage-collected logger. */
  private static final class GrpcLogs {
    private static final Logger ALL = Logger.getLogger("io.grpc");
    private static final Logger CHANNEL = Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    static void silence(boolean runsNode) {
      if (!runsNode) {
        ALL.setLevel(Level.OFF);
      }
      // The channel logs a stack trace for every failed DNS lookup; callers report it once.
      CHANNEL.setLevel(Level.OFF);
    }
  }
}
