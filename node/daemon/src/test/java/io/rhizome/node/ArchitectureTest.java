// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import static com.tngtech.archunit.core.domain.JavaCall.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import io.rhizome.node.serving.Serving;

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
              target(owner(type(Serving.class))).and(target(nameMatching("serve|stream"))));

  @ArchTest
  static final ArchRule keepsFeaturesOutOfTheMeshTransport =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node.mesh")
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackage("io.rhizome.node..")
                  .or(
                      resideInAnyPackage(
                          "io.rhizome.node.mesh",
                          "io.rhizome.node.identity",
                          "io.rhizome.node.memory",
                          "io.rhizome.node.runtime",
                          "io.rhizome.node.client..")));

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
  static final ArchRule pointsOneWay =
      layeredArchitecture()
          .consideringOnlyDependenciesInAnyPackage("io.rhizome.node..")
          .layer("wiring")
          .definedBy("io.rhizome.node")
          .layer("api")
          .definedBy("io.rhizome.node.api..")
          .layer("ingress")
          .definedBy("io.rhizome.node.ingress..")
          .layer("batch")
          .definedBy("io.rhizome.node.batch..")
          .layer("placement")
          .definedBy("io.rhizome.node.placement..")
          .layer("rollout")
          .definedBy("io.rhizome.node.rollout..")
          .layer("runtime")
          .definedBy("io.rhizome.node.runtime..")
          .layer("mesh")
          .definedBy("io.rhizome.node.mesh..")
          .layer("quorum")
          .definedBy("io.rhizome.node.quorum..")
          .layer("cluster")
          .definedBy("io.rhizome.node.cluster..")
          .layer("sites")
          .definedBy("io.rhizome.node.sites..")
          .layer("routing")
          .definedBy("io.rhizome.node.routing..")
          .layer("serving")
          .definedBy("io.rhizome.node.serving..")
          .layer("telemetry")
          .definedBy("io.rhizome.node.telemetry..")
          .layer("models")
          .definedBy("io.rhizome.node.models..")
          .layer("access")
          .definedBy("io.rhizome.node.access..")
          .layer("engines")
          .definedBy("io.rhizome.node.engines..")
          .layer("identity")
          .definedBy("io.rhizome.node.identity..", "io.rhizome.node.config..")
          .whereLayer("wiring")
          .mayNotBeAccessedByAnyLayer()
          .whereLayer("batch")
          .mayOnlyBeAccessedByLayers("wiring")
          .whereLayer("api")
          .mayOnlyBeAccessedByLayers("wiring", "batch", "ingress")
          .whereLayer("ingress")
          .mayOnlyBeAccessedByLayers("wiring", "batch", "api")
          .whereLayer("placement")
          .mayOnlyBeAccessedByLayers("wiring", "api")
          .whereLayer("rollout")
          .mayOnlyBeAccessedByLayers("wiring")
          .whereLayer("quorum")
          .mayOnlyBeAccessedByLayers("wiring", "api", "cluster")
          .whereLayer("cluster")
          .mayOnlyBeAccessedByLayers("wiring", "api")
          .whereLayer("sites")
          .mayOnlyBeAccessedByLayers("wiring", "placement")
          .whereLayer("routing")
          .mayOnlyBeAccessedByLayers("wiring", "sites")
          .whereLayer("serving")
          .mayOnlyBeAccessedByLayers(
              "wiring", "ingress", "rollout", "placement", "batch", "api", "telemetry", "routing")
          .whereLayer("telemetry")
          .mayOnlyBeAccessedByLayers("wiring")
          .whereLayer("models")
          .mayOnlyBeAccessedByLayers(
              "wiring", "ingress", "rollout", "placement", "api", "serving", "telemetry")
          .whereLayer("access")
          .mayOnlyBeAccessedByLayers("wiring", "ingress", "api", "serving")
          .whereLayer("engines")
          .mayOnlyBeAccessedByLayers(
              "wiring", "ingress", "placement", "batch", "api", "serving", "models", "telemetry")
          .whereLayer("identity")
          .mayOnlyBeAccessedByLayers(
              "wiring", "sites", "batch", "api", "mesh", "quorum", "cluster", "engines");
}
