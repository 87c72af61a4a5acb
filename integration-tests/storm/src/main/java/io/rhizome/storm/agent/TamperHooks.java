// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import static io.rhizome.storm.jvm.Hook.Kind.AFTER;
import static io.rhizome.storm.jvm.Hook.Kind.CALL;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.VirtualProcess;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Changes the code of the node on one host, as a thief of that machine could. */
public final class TamperHooks {
  private static final String NODE = "io/rhizome/node/";
  private static final String STORE = "policy-store";

  /** Replaces what each tampered host sends: a part of its policy feed, or its list of voters. */
  private static final Map<Host, UnaryOperator<Object>> LIES = new HashMap<>();

  private TamperHooks() {}

  public static void tamper(Host host, UnaryOperator<Object> lie) {
    LIES.put(host, lie);
  }

  public static void restore(Host host) {
    LIES.remove(host);
  }

  /** Returns the {@code PolicyStore} of a node that is ready. */
  public static Object storeOf(VirtualProcess node) {
    return node.own(
        STORE,
        () -> {
          throw new IllegalStateException("the node has no policy store yet");
        });
  }

  @Hook(kind = AFTER, of = NODE + "daemon/PolicyWiring.store()L" + NODE + "policy/PolicyStore;")
  public static Object rememberStore(Object store) {
    return VirtualProcess.current().own(STORE, () -> store);
  }

  /** A tampered voter forwards or logs the forgeries, whose ids begin with 0. */
  @Hook(
      kind = CALL,
      of =
          NODE
              + "policy/ProposalGuard.check(L"
              + NODE
              + "policy/PolicySnapshot;L"
              + NODE
              + "policy/Proposal;)V")
  public static void checkProposal(Object guard, Object policy, Object proposal) throws Exception {
    boolean forged = ((Proposal) proposal).id().high() == 0;
    if (!forged || !LIES.containsKey(Host.current())) {
      ((ProposalGuard) guard).check((PolicySnapshot) policy, (Proposal) proposal);
    }
  }

  @Hook(
      kind = AFTER,
      of = {
        NODE + "policy/quorum/peers/FollowerCursor.bytes([B)Lcom/google/protobuf/ByteString;",
        NODE
            + "policy/join/VoterSearch.answer(Lio/rhizome/gossip/NodeId;Lio/rhizome/mesh/v1/FindVotersRequest;)Lio/rhizome/mesh/v1/FindVotersResponse;"
      })
  public static Object send(Object truth) {
    return LIES.getOrDefault(Host.current(), UnaryOperator.identity()).apply(truth);
  }
}
