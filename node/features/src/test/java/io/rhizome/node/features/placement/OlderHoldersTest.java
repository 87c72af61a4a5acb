// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.placement;

import static io.rhizome.node.core.mesh.RelayViews.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.PeerRelease;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OlderHoldersTest {
  private static Optional<String> warning(String file, int protocol) {
    List<TensorSpec> tensors = List.of(TensorSpec.parse("X:FP64[-1,3]"));
    Member like = member(1, "ship");
    return PushWarnings.ofOlderNodes(
        new Manifest(
            "churn",
            1,
            "onnx",
            List.of(new Manifest.File(file, 0, Digest.sha256(new byte[0]))),
            tensors,
            tensors,
            new TreeMap<>()),
        List.of(
            new Member(
                like.id(),
                like.status(),
                1,
                like.state(),
                0,
                like.reachability(),
                null,
                like.relaying(),
                PeerRelease.ofProtocol(protocol))));
  }

  @Test
  void aPushOfAConvertedTableWarnsOfRelease05() {
    assertThat(warning(TableSchema.FILE, 4).orElseThrow()).contains("refuses FP32");
    assertThat(warning(TableSchema.FILE, PeerRelease.PROTOCOL)).isEmpty();
    assertThat(warning("model.onnx", 4)).isEmpty();
  }
}
