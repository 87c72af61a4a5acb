// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pairing;

import com.google.protobuf.ByteString;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.pairing.PairingOffer;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.CodeInfo;
import io.rhizome.v1.CreateCodeRequest;
import io.rhizome.v1.GetCodeRequest;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Has a node make pairing codes, as an operator. Blocks. */
record CodeMaker(NodeClient node, Identity operator) {
  CodeInfo create() {
    long now = System.currentTimeMillis();
    if (!ExpiryClock.isSet(now)) {
      throw new ConfigException(
          "this machine's clock is not set, so the code's token would be expired; set the clock");
    }
    PolicyStatusResponse policy =
        node.policyWithProof(operator).policyStatus(PolicyStatusRequest.getDefaultInstance());
    PairingOffer.Draft draft = PairingOffer.Draft.generate(now);
    CreateCodeRequest.Builder request =
        CreateCodeRequest.newBuilder()
            .setTokenSecret(draft.tokenSecret())
            .setApiKey(draft.apiKey());
    for (Change change : draft.changes()) {
      Proposal signed =
          Proposals.sign(
              operator,
              Proof.By.OPERATOR,
              ProposalId.random(new SecureRandom()),
              policy.getMesh(),
              policy.getVersion(),
              List.of(change));
      request.addProposals(ByteString.copyFrom(PolicyCodec.encode(signed)));
    }
    return node.pairing(operator).createCode(request.build());
  }

  /** Asks what has become of a code. */
  CodeInfo refresh(CodeInfo code) {
    return node.pairing(operator).getCode(GetCodeRequest.newBuilder().setId(code.getId()).build());
  }

  /** Tells the user what to do with a new code. */
  static List<String> instructions(CodeInfo code) {
    // A node on loopback announces nothing, so it is found only by its address.
    boolean local = NodeAddress.isLoopback(Endpoint.parse(code.getAddress()).host());
    String words = code.getCode() + (local ? " " + code.getAddress() : "");
    return List.of(
        "to add a machine, run one of these there within %d minutes:"
            .formatted(Math.round(code.getSecondsLeft() / 60.0)),
        // No comment follows a command, because zsh and cmd.exe would take it for arguments.
        "  rhizome join " + words,
        "  rhizome connect " + words,
        "with join, that machine shares its models and uses the others; with connect, it only uses them",
        local
            ? "this node listens on loopback; for other machines, it needs a network address and mesh.bind set to 0.0.0.0"
            : "from another network, add this machine's address after the code: "
                + Stream.concat(Stream.of(code.getAddress()), code.getOtherAddressesList().stream())
                    .collect(Collectors.joining(" or ")));
  }
}
