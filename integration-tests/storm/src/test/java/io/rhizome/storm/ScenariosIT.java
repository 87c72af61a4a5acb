// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.rhizome.storm.scenarios.Series;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Plays the scenarios in three worlds at once. They share worlds because the start of a JVM costs
 * more than most of them. {@code -Dscenarios=A,B} plays only those, and {@code -Dseed=N} another
 * seed.
 */
final class ScenariosIT {
  private static final long SEED = Long.getLong("seed", 1);

  /** The scenarios of each world, divided so that none takes much longer. */
  private static final List<String> WORLDS =
      List.of(
          "VoterLoss,PolicyRecovery,FirstMachine,Enrollment,Retirement,Reports,DamagedFiles,Idle,LateNat,Firewall,LinkFlap,Boat,SiteCare",
          "Comeback,Placement,DefaultPlacement,Rollouts,ColdModel,SiteLimits,BrokenLink,Leave,VoterDisk,Founding,Cuts,CutOffViews,KeyChange",
          "FleetDuties,Bundles,Rights,DishonestMember,CertificateTerms,Revocations,NarrowingLink,Hops,Detour,OlderMesh");

  @TestFactory
  List<DynamicTest> scenariosPass() {
    assumeTrue(WorldJvm.SUPPORTED, WorldJvm.NEEDS);
    String chosen = System.getProperty("scenarios");
    List<DynamicTest> tests = new ArrayList<>();
    for (String names : chosen == null ? WORLDS : List.of(chosen)) {
      FutureTask<WorldJvm.Result> run = new FutureTask<>(() -> play(names));
      new Thread(run, "world").start();
      tests.add(dynamicTest(names, () -> check(run.get())));
    }
    return tests;
  }

  private static WorldJvm.Result play(String names) throws Exception {
    Path models = Path.of("../../deploy/models").toRealPath();
    return WorldJvm.play(
        Series.class,
        SEED,
        null,
        List.of("scenarios=" + names, "models=" + models),
        Assertions.class);
  }

  private static void check(WorldJvm.Result result) throws Exception {
    assertTrue(
        result.passed(),
        () -> result.failures() + "\njournal: " + result.directory().resolve("journal.log"));
    result.delete();
  }
}
