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
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.rhizome.node.features.Feature;
import io.rhizome.node.request.serving.Serving;
import java.util.stream.Stream;

@AnalyzeClasses(packages = "io.rhizome.node", importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTest {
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
              "io.rhizome.node.request.serving..",
              "io.rhizome.node.core.mesh..",
              "io.rhizome.node.core.access..",
              "io.rhizome.node.request.api..",
              "io.rhizome.node.request.ports..",
              "io.rhizome.node.core.models..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.rhizome.node.base.config..");

  @ArchTest
  static final ArchRule keepsThreadsClocksAndFilesOutOfTheQuorumsStateMachine =
      noClasses()
          .that()
          .haveNameMatching("io.rhizome.node.features.quorum.QuorumState.*")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..", "java.nio..", "java.time..", "java.util.concurrent..", "org.slf4j..");

  @ArchTest
  static final ArchRule letsClientsAndJobsInThroughTheIngressOnly =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.rhizome.node.request.ingress..", "io.rhizome.node.request.serving..")
          .and()
          .haveNameNotMatching(".*[.]ForwardService.*")
          .should()
          .callMethodWhere(
              target(owner(type(Serving.class))).and(target(nameMatching("serve.*|stream"))));

  @ArchTest
  static final ArchRule keepsFeaturesOutOfTheMeshTransport =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node.core.mesh..")
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackage("io.rhizome.node..")
                  .or(
                      resideInAnyPackage(
                          "io.rhizome.node.core.mesh..",
                          "io.rhizome.node.core.identity",
                          "io.rhizome.node.base.memory",
                          "io.rhizome.node.base.runtime",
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
  static final ArchRule letsEachLayerUseOnlyThoseBelowIt =
      layeredArchitecture()
          .consideringOnlyDependenciesInLayers()
          .layer("base")
          .definedBy("io.rhizome.node.base..")
          .layer("core")
          .definedBy("io.rhizome.node.core..")
          .layer("request")
          .definedBy("io.rhizome.node.request..")
          .layer("features")
          .definedBy("io.rhizome.node.features..")
          .layer("wiring")
          .definedBy("io.rhizome.node")
          .whereLayer("base")
          .mayNotAccessAnyLayer()
          .whereLayer("core")
          .mayOnlyAccessLayers("base")
          .whereLayer("request")
          .mayOnlyAccessLayers("base", "core")
          .whereLayer("features")
          .mayOnlyAccessLayers("base", "core", "request");

  /** Counts each folder of a layer together with its subpackages. */
  @ArchTest
  static final ArchRule hasNoCyclesBetweenFolders =
      slices()
          .matching("io.rhizome.node.(base|core|request|features).(*)..")
          .should()
          .beFreeOfCycles();

  @ArchTest
  static final ArchRule keepsFeaturesInTheirLayer =
      classes()
          .that()
          .areAssignableTo(Feature.class)
          .should()
          .resideInAPackage("io.rhizome.node.features..");

  @ArchTest
  static final ArchRule usesRolloutsThroughNodeOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.features.rollout")
          .and()
          .doNotHaveSimpleName("Node")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.features.rollout");

  @ArchTest
  static final ArchRule leavesTelemetryToTheWiring =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.rhizome.node", "io.rhizome.node.request.telemetry")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.request.telemetry");

  @ArchTest
  static final ArchRule keepsThePublicPortsOutOfTheRequestPath =
      noClasses()
          .that()
          .resideInAnyPackage(below("serving..", "routing", "telemetry"))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(below("api..", "ports..", "ingress"));

  private static String[] below(String... packages) {
    return Stream.of(packages)
        .map(name -> "io.rhizome.node.request." + name)
        .toArray(String[]::new);
  }
}
