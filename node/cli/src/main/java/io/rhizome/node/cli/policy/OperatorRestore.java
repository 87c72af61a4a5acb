// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Gives a machine an operator's key in exchange for the recovery code. The code's own key signs
 * only in memory, and enrolls a new key. So no disk has the code, and each can be revoked alone.
 */
public final class OperatorRestore {
  /** A person gets this many tries at a terminal. The check is local, so it helps no guesser. */
  private static final int TRIES = 3;

  /** Bounds the line that is read from a pipe. */
  private static final int MAX_LINE = 256;

  /** Leaves room for a prefix and a suffix within the 64 characters of a name. */
  private static final int MAX_MACHINE_NAME = 40;

  private final NodeOption node;
  private final Identity code;
  private final PrintWriter err;

  private OperatorRestore(NodeOption node, Identity code, PrintWriter err) {
    this.node = node;
    this.code = code;
    this.err = err;
  }

  /** Asks for the code, checks it against the mesh, and lets the command sign with it. */
  public static OperatorRestore begin(NodeOption node, PrintWriter err) throws IOException {
    OperatorRestore restore = new OperatorRestore(node, ask(node, err).key(), err);
    node.operator.signWith(restore.code);
    boolean enrolled;
    try (PolicyView view = restore.open()) {
      enrolled = view.find(EnrollmentKind.OPERATOR.key(restore.code.nodeId())).isPresent();
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      enrolled = false;
    }
    if (!enrolled) {
      throw new ConfigException(
          "the recovery code has no typing error, but this node does not know it: it is another mesh's, a newer code has ended it, or the node was away since it was made");
    }
    return restore;
  }

  private static RecoveryCode ask(NodeOption node, PrintWriter err) throws IOException {
    boolean terminal = Terminal.isAttached();
    for (int tries = 1; ; tries++) {
      // The prompt goes to standard error, because a program may read the output.
      err.print("to make the operator key " + node.operator.file() + ", type the recovery code: ");
      err.flush();
      String line = readLine();
      if (!terminal) {
        err.println();
      }
      if (line.isBlank()) {
        throw new ConfigException(
            "no recovery code was given; type it, send it to standard input, or pass --operator-key FILE");
      }
      try {
        return RecoveryCode.parse(line);
      } catch (ConfigException e) {
        if (!terminal || tries == TRIES) {
          throw e;
        }
        err.println(e.getMessage());
      }
    }
  }

  private static String readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = System.in.read();
        next >= 0 && next != '\n' && line.size() < MAX_LINE;
        next = System.in.read()) {
      line.write(next);
    }
    // The line may be the one that was printed with the code.
    return line.toString(StandardCharsets.UTF_8).replaceFirst("^\\s*recovery code:", "");
  }

  /** Fails with the way out if policy cannot change. */
  public void requireMajority() {
    try (NodeClient client = node.connect()) {
      Optional<String> trouble = PolicyStatuses.ask(node, client).quorumProblem();
      if (trouble.isPresent()) {
        throw new ConfigException("policy is frozen, so no key can be added; " + trouble.get());
      }
    }
  }

  /** The operator that was restored, and the file of its key. */
  public record Restored(String name, Path file) {
    /** The line that tells the user. */
    public String text() {
      return "restored an operator, %s; its key is %s".formatted(name, file);
    }
  }

  /**
   * Enrolls a new key, and moves it to where commands look for one. The key is written under
   * another name first, so that a repeated command continues with it.
   */
  public Restored enrollKey() throws IOException {
    Path file = node.operator.file();
    Path draft = file.resolveSibling(file.getFileName() + ".next");
    Identity key = Identity.loadOrCreate(draft);
    ResourceKey entry = EnrollmentKind.OPERATOR.key(key.nodeId());
    String name;
    try (PolicyView view = open()) {
      PolicyNames names = new PolicyNames(view);
      if (view.find(entry).isPresent()) {
        name = names.name(entry);
      } else {
        name = unusedName(view, names, key);
        String body = EntryBody.of(Roster.Entry.of(name, key, new TreeMap<>()));
        view.propose(List.of(Change.put(entry, body, Change.ABSENT)));
      }
    }
    DirectoryEntries.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    return new Restored(name, file);
  }

  /** Names the operator after the node that the command calls, as in {@code operator-laptop}. */
  private static String unusedName(PolicyView view, PolicyNames names, Identity key) {
    String machine =
        view.nodes().stream()
            .filter(NodeInfo::getSelf)
            .map(NodeChoice::name)
            .filter(name -> name.matches("[A-Za-z0-9._-]{1," + MAX_MACHINE_NAME + "}"))
            .findFirst()
            .orElse("restored");
    String name = "operator-" + machine;
    return names.present(EnrollmentKind.OPERATOR.text(), name).isEmpty()
        ? name
        : name + "-" + key.nodeId().shortName();
  }

  private PolicyView open() {
    return PolicyView.read(node, code, CallRetries.sleeping(err::println), true);
  }
}
