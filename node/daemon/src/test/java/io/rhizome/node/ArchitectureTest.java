// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.rhizome.node.feature.Feature;
import io.rhizome.node.serving.Serving;
import java.util.stream.Stream;

@AnalyzeClasses(packages = "io.rhizome.node", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
  /** The packages that hold a {@link Feature}. They may use each other, but no shared part may. */
  private static final DescribedPredicate<JavaClass> IN_A_FEATURE =
      DescribedPredicate.describe(
          "are in the package of a feature",
          type ->
              type.getPackage().getClasses().stream()
                  .anyMatch(other -> !other.isInterface() && other.isAssignableTo(Feature.class)));

  @ArchTest
  static final ArchRule seesTheEngineThroughItsPortOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.executor..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("ai.djl..");

  @ArchTest
  static final ArchRule seesIgniteThroughItsPortOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.jobs.ignite..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.apache.ignite..");

  @ArchTest
  static final ArchRule keepsTheSettingsFileOutOfSubsystems =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.rhizome.node.serving..",
              "io.rhizome.node.mesh..",
              "io.rhizome.node.access..",
              "io.rhizome.node.api..",
              "io.rhizome.node.models..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.rhizome.node.config..");

  @ArchTest
  static final ArchRule keepsThreadsClocksAndFilesOutOfTheQuorumsStateMachine =
      noClasses()
          .that()
          .haveNameMatching("io.rhizome.node.quorum.QuorumState.*")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..", "java.nio..", "java.time..", "java.util.concurrent..", "org.slf4j..");

  @ArchTest
  static final ArchRule letsClientsAndJobsInThroughTheIngressOnly =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.rhizome.node.ingress..", "io.rhizome.node.serving..")
          .and()
          .haveNameNotMatching(".*[.]ForwardService.*")
          .should()
          .callMethodWhere(
              target(owner(type(Serving.class))).and(target(nameMatching("serve.*|stream"))));

  @ArchTest
  static final ArchRule keepsFeaturesOutOfTheMeshTransport =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node.mesh..")
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackage("io.rhizome.node..")
                  .or(
                      resideInAnyPackage(
                          "io.rhizome.node.mesh..",
                          "io.rhizome.node.identity",
                          "io.rhizome.node.memory",
                          "io.rhizome.node.runtime",
                          "io.rhizome.node.keys")));

  @ArchTest
  static final ArchRule keepsOnlyWiringInTheRootPackage =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node")
          .and()
          .areTopLevelClasses()
          .should()
          .haveNameMatching(".*[.](Node|[A-Za-z]+Wiring|package-info)");

  @ArchTest
  static final ArchRule hasNoCyclesBetweenPackages =
      slices()
          .matching("io.rhizome.(**)")
          .should()
          .beFreeOfCycles()
          // The executor is another module, whose tasks use its tensors.
          .ignoreDependency(
              resideInAPackage("io.rhizome.node.executor.."), DescribedPredicate.alwaysTrue());

  @ArchTest
  static final ArchRule keepsFeaturesOutOfTheSharedParts =
      noClasses()
          .that(DescribedPredicate.not(IN_A_FEATURE))
          .and()
          .resideOutsideOfPackage("io.rhizome.node")
          .should()
          .dependOnClassesThat(resideInAnyPackage("io.rhizome.node..").and(IN_A_FEATURE));

  @ArchTest
  static final ArchRule usesRolloutsThroughNodeOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.rollout")
          .and()
          .doNotHaveSimpleName("Node")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.rollout");

  @ArchTest
  static final ArchRule leavesTelemetryToTheWiring =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.rhizome.node", "io.rhizome.node.telemetry")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.telemetry");

  @ArchTest
  static final ArchRule keepsThePublicPortsOutOfTheRequestPath =
      noClasses()
          .that()
          .resideInAnyPackage(
              below(
                  "serving..",
                  "routing",
                  "models",
                  "engines.*",
                  "access",
                  "cluster..",
                  "identity..",
                  "telemetry"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(below("api..", "ingress", "feature"));

  @ArchTest
  static final ArchRule keepsTheRequestPathOutOfWhatItUses =
      noClasses()
          .that()
          .resideInAnyPackage(
              below(
                  "models",
                  "engines.*",
                  "access",
                  "cluster..",
                  "identity..",
                  "config",
                  "memory",
                  "runtime"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(below("serving..", "routing"));

  private static String[] below(String... packages) {
    return Stream.of(packages).map(name -> "io.rhizome.node." + name).toArray(String[]::new);
  }
}
