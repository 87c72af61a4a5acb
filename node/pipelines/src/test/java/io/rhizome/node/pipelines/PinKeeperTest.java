// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PinKeeperTest {
  private static final NodeId SELF = NodeId.parse("b" + "a".repeat(51));
  private static final List<NodeId> ALONE = List.of(SELF);
  private static final CameraPin FIRST = shown("aa");
  private static final CameraPin OTHER = shown("bb");

  @TempDir Path dir;

  private static CameraPin shown(String digits) {
    return CameraPin.newBuilder().setCamera("door:322").setFingerprint(digits.repeat(32)).build();
  }

  private static PipelineSpec spec(String fields) throws IOException {
    String yaml = "{steps: [{model: m}], source: {rtsp: 'rtsps://Door/1', %s}}".formatted(fields);
    return PipelineSpec.read("p", new YAMLMapper().readTree(yaml));
  }

  private PinKeeper start(String node) {
    return new PinKeeper(StateDirectory.open(dir.resolve(node)), "p", Runnable::run);
  }

  @Test
  void theFirstCertificateOutlastsARestartButNotANewAddress() {
    assertThat(start("a").pinIfAbsent(FIRST)).isEqualTo(FIRST);
    assertThat(start("a").pinIfAbsent(OTHER)).isEqualTo(FIRST);
    CameraPin elsewhere = OTHER.toBuilder().setCamera("gate:322").build();
    assertThat(start("a").pinIfAbsent(elsewhere)).isEqualTo(elsewhere);
  }

  @Test
  void aNodeThatIsNotTheOwnerOffersItsPinToANewCandidate() throws IOException {
    PipelineSpec spec = spec("fps: 1");
    PinKeeper one = start("a");
    one.onPin(spec, FIRST, false);
    long later = TimeUnit.MINUTES.toNanos(1);
    assertThat(one.onRound(0, spec, ALONE, SELF, false)).contains(FIRST);
    assertThat(one.onRound(later, spec, ALONE, SELF, false)).isEmpty();
    List<NodeId> grown = List.of(SELF, NodeId.parse("c" + "a".repeat(51)));
    assertThat(one.onRound(later, spec, grown, SELF, false)).contains(FIRST);
    assertThat(start("a").pinIfAbsent(OTHER)).isEqualTo(FIRST);
  }

  @Test
  void onlyAnOperatorsFingerprintReplacesAPinAndItOutlastsItsField() throws IOException {
    PipelineSpec plain = spec("fps: 1");
    PinKeeper away = start("b");
    away.onPin(plain, FIRST, true);
    away.onPin(plain, OTHER, true);
    assertThat(away.pinIfAbsent(OTHER)).isEqualTo(FIRST);

    PinKeeper owner = start("a");
    assertThat(owner.pinIfAbsent(FIRST)).isEqualTo(FIRST);
    PipelineSpec stated = spec("fingerprint: " + OTHER.getFingerprint());
    CameraPin named = owner.onRound(0, stated, ALONE, SELF, true).orElseThrow();
    assertThat(named.getFingerprint()).isEqualTo(OTHER.getFingerprint());
    assertThat(start("a").onRound(0, plain, ALONE, SELF, true)).contains(named);

    away.onPin(plain, named, false);
    assertThat(away.pinIfAbsent(OTHER)).as("from another site").isEqualTo(FIRST);
    away.onPin(plain, named, true);
    assertThat(away.pinIfAbsent(FIRST)).isEqualTo(named);
  }
}
