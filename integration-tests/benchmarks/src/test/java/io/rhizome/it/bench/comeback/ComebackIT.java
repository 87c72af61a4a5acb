// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.it.Checkout;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.sources.Tinyproxy;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Checks that a node serves again by itself, whatever happened while it was off. In each case a
 * node acknowledges a model, a new API key and the deletion of another, and is killed. After the
 * change it is started with no further command. The cases share five nodes, so their order matters.
 */
@EnabledIfSystemProperty(
    named = "rhizome.nightly",
    matches = "true",
    disabledReason = "takes minutes: .ci/nightly promises")
final class ComebackIT {
  /**
   * Stops nodes, changes something, and lets them come back. Undoes what would harm later cases.
   */
  private interface Change {
    void run(FiveNodes mesh, Comeback comeback) throws IOException, InterruptedException;
  }

  @TestFactory
  Stream<DynamicTest> aNodeComesBackAndHasLostNothing() throws Exception {
    assumeTrue(NativeLibrary.isCompilerAvailable(), "there is no C compiler `cc`");
    assumeTrue(Tinyproxy.isInstalled(), "tinyproxy is not installed");
    WanBed.missing().or(SmallDisk::missingForExt4).ifPresent(Assumptions::abort);
    FiveNodes mesh = FiveNodes.start(Checkout.find());
    return Stream.of(
            after("1970", mesh, MachineChanges::clockIn1970),
            after("full disk", mesh, MachineChanges::fullDisk),
            after("read-only disk", mesh, MachineChanges::readOnlyDisk),
            after("damaged files", mesh, MachineChanges::damagedFiles),
            after("key rotated twice", mesh, MeshChanges::keyRotatedTwice),
            after("new addresses", mesh, MeshChanges::newAddresses),
            after("only a proxy", mesh, MeshChanges::onlyAProxy),
            after("three years later", mesh, MachineChanges::threeYearsLater),
            after("founder retired", mesh, MeshChanges::founderRetired),
            after("voters replaced", mesh, MeshChanges::votersReplaced))
        .onClose(mesh::close);
  }

  private static DynamicTest after(String name, FiveNodes mesh, Change change) {
    return DynamicTest.dynamicTest(
        name,
        () -> {
          Comeback comeback = new Comeback(name.replace(' ', '-'), mesh);
          change.run(mesh, comeback);

          assertThat(comeback.flaws()).as("%s%n%s", name, mesh.mesh.logTails()).isEmpty();
        });
  }
}
