// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Declares who may call the methods of a public service, and how large their requests may be. A
 * method that is not declared needs an operator's proof. Immutable.
 */
public final class MethodPermissions {
  /** The size limit of a request, unless its method declares another. */
  private static final int QUERY_BYTES = 256 << 10;

  /** Enough for an open method that takes a name at most. */
  public static final int OPEN_QUERY_BYTES = 4 << 10;

  private final boolean takesProofs;
  private final Map<String, Rule> rules;
  private final Map<String, Integer> maxBytes;

  /** The permission that admits a key to a method without a proof; null admits anyone. */
  private record Rule(@Nullable Permission permission, boolean takesProofs) {}

  private MethodPermissions(
      boolean takesProofs, Map<String, Rule> rules, Map<String, Integer> maxBytes) {
    this.takesProofs = takesProofs;
    this.rules = rules;
    this.maxBytes = maxBytes;
  }

  /** Begins the declaration of a service in which an operator's proof replaces any key. */
  public static MethodPermissions forOperators() {
    return new MethodPermissions(true, Map.of(), Map.of());
  }

  /**
   * Begins the declaration of a service that acts for a tenant. Its declared methods ignore proofs,
   * so that their handlers always find {@code AccessGuard#CALLER}.
   */
  public static MethodPermissions forClients() {
    return new MethodPermissions(false, Map.of(), Map.of());
  }

  /** Returns whether the service is one for operators. */
  public boolean isForOperators() {
    return takesProofs;
  }

  /** Lets callers with a permission call these methods. */
  public MethodPermissions allow(Permission permission, MethodDescriptor<?, ?>... methods) {
    return new MethodPermissions(
        takesProofs, with(rules, new Rule(permission, takesProofs), methods), maxBytes);
  }

  /** Lets anyone call these methods. Keep {@code requestBytes} small for that reason. */
  public MethodPermissions open(int requestBytes, MethodDescriptor<?, ?>... methods) {
    return new MethodPermissions(
        takesProofs,
        with(rules, new Rule(null, takesProofs), methods),
        with(maxBytes, requestBytes, methods));
  }

  /** Raises the size limit of these methods. The node's {@code request.maxBytes} still applies. */
  public MethodPermissions largeRequests(int requestBytes, MethodDescriptor<?, ?>... methods) {
    return new MethodPermissions(takesProofs, rules, with(maxBytes, requestBytes, methods));
  }

  /** Adds the finished declaration of another service. */
  public MethodPermissions and(MethodPermissions other) {
    Map<String, Rule> allRules = new HashMap<>(rules);
    allRules.putAll(other.rules);
    Map<String, Integer> allLimits = new HashMap<>(maxBytes);
    allLimits.putAll(other.maxBytes);
    return new MethodPermissions(takesProofs, allRules, allLimits);
  }

  private static <T> Map<String, T> with(
      Map<String, T> known, T value, MethodDescriptor<?, ?>[] methods) {
    Map<String, T> all = new HashMap<>(known);
    for (MethodDescriptor<?, ?> method : methods) {
      all.put(method.getFullMethodName(), value);
    }
    return all;
  }

  /** Returns the required permission; empty for open and operator-only methods. */
  public Optional<Permission> of(String method) {
    return Optional.ofNullable(rules.get(method)).map(Rule::permission);
  }

  public boolean isOpen(String method) {
    return !needsProof(method) && of(method).isEmpty();
  }

  public boolean needsProof(String method) {
    return !rules.containsKey(method);
  }

  /** True if a proof that comes with a call of this method is verified. */
  public boolean takesProof(String method) {
    Rule rule = rules.get(method);
    return rule == null || rule.takesProofs();
  }

  /** Returns the size limit of a method's requests, on a node that accepts {@code nodeBytes}. */
  public int maxBytes(String method, int nodeBytes) {
    int declared = maxBytes.getOrDefault(method, QUERY_BYTES);
    return isOpen(method) ? declared : Math.min(nodeBytes, declared);
  }
}
