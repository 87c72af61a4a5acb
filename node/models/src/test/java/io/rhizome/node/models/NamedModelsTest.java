// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static io.rhizome.node.models.Fakes.signed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.scheduler.Holders;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The policy name {@code prod} stands for the versions 1 and 2 of {@code digits}. */
class NamedModelsTest {
  @TempDir private Path directory;

  private final TestPolicy policy = new TestPolicy(0);
  private final Fakes.Membership members = new Fakes.Membership();
  private Holders holdersOfProd = Holders.NONE;
  private Models models;
  private NamedModels named;

  @BeforeEach
  void storeThreeVersions() throws Exception {
    models =
        Models.open(
            StateDirectory.open(directory),
            ModelsConfig.DEFAULT,
            new ModelPorts(
                new Fakes.Engine(),
                new Fakes.Source(),
                Fakes::trusted,
                members::view,
                FarMembers.none(),
                held -> {},
                () -> false,
                NodeRuntime.system()));
    for (int version = 1; version <= 3; version++) {
      store(signed("digits", version));
    }
    policy.put("Model", "prod", "{\"model\":\"digits\",\"versions\":[1,2]}");
    named =
        new NamedModels(
            models,
            ModelNames.watching(
                policy.store(), model -> model.equals("prod") ? holdersOfProd : Holders.NONE),
            new MissingModels(
                members::view,
                new AbsentHolders(new Sightings(members::view, node -> true, () -> 0)),
                FarMembers.none()));
  }

  @AfterEach
  void closeModels() throws IOException {
    models.close();
  }

  @Test
  void aLoadIsUnavailableWhileTheHoldersAreAway() {
    members.dead(2, signed("far", 1));

    var away = named.load("far", 0, null, progress -> {});
    var unknown = named.load("nothing", 0, null, progress -> {});

    assertThat(failure(away).code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(failure(away)).hasMessageContaining("are away");
    assertThat(failure(unknown).code()).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void aNodeRefusesToTakeOrLoadAModelThatItsRightsExclude() {
    models.setRights(() -> new NodeRights(NodeRights.Vote.NO, List.of(), List.of("prod")));
    var pushed = signed("digits", 4);
    var file = new Manifest.File("model.onnx", 0, Digest.sha256(new byte[0]));

    assertThatThrownBy(() -> models.stage(pushed, file))
        .hasMessageContainingAll("its rights exclude model 'digits'", "models=prod", "node rights");
    assertThat(failure(models.importModel(pushed, List.of())).code()).isEqualTo(Code.FORBIDDEN);
    assertThat(failure(named.load("prod", 0, null, progress -> {})).code())
        .isEqualTo(Code.FORBIDDEN);

    models.setRights(() -> new NodeRights(NodeRights.Vote.NO, List.of(), List.of("dig*")));
    assertThat(named.load("prod", 0, null, progress -> {}).join().manifest().name())
        .isEqualTo("digits");
  }

  @Test
  void storedVersionsAreFoundVerifiedAndRemovedByTheirPolicyName() throws Exception {
    assertThat(named.find("prod", 0).manifest().version()).isEqualTo(2);
    assertThat(named.find("prod", 1).manifest().name()).isEqualTo("digits");
    assertThat(done(named.verify("prod", 0))).isEmpty();

    assertThat(done(named.remove("prod", 0))).isEqualTo(2);

    assertThat(models.resident()).extracting(Residency::version).containsExactly(3L);
    assertThat(failure(named.remove("prod", 3)).code()).isEqualTo(Code.NOT_FOUND);
  }

  @Test
  void doesNotRemoveAnAliasTargetIfAModelHasTheAliasName() {
    holdersOfProd = new Holders(new TreeMap<>(), new TreeMap<>(Map.of(1L, List.of(Fakes.node(2)))));

    assertThat(failure(named.remove("prod", 0)).code()).isEqualTo(Code.NOT_FOUND);

    assertThat(models.resident()).hasSize(3);
  }

  private void store(SignedManifest model) throws Exception {
    done(models.importModel(model, List.of()));
    done(models.unload("digits", model.manifest().version()));
  }
}
