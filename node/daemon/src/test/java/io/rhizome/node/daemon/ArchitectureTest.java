// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import static com.tngtech.archunit.base.DescribedPredicate.not;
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
import com.tngtech.archunit.core.domain.AccessTarget.CodeUnitAccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.dispatch.Serving;
import java.security.SecureRandom;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

@AnalyzeClasses(
    packages = "io.rhizome.node",
    importOptions = {ImportOption.DoNotIncludeTests.class, ArchitectureTest.NoTestJars.class})
class ArchitectureTest {
  private static final String FUTURES = "java.util.concurrent.(CompletableFuture|CompletionStage)";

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
          .resideInAnyPackage("org.apache.ignite..", "io.rhizome.node.jobs.ignite..");

  @ArchTest
  static final ArchRule keepsTheSettingsFileOutOfSubsystems =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.rhizome.node.serving.dispatch..",
              "io.rhizome.node.mesh.(transport|gossip|inbound|link|paths|relay)..",
              "io.rhizome.node.policy.access..",
              "io.rhizome.node.serving.api..",
              "io.rhizome.node.serving.ports..",
              "io.rhizome.node.models..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.rhizome.node.base.config..");

  @ArchTest
  static final ArchRule keepsThreadsClocksAndFilesOutOfTheQuorumsStateMachine =
      noClasses()
          .that()
          .haveNameMatching("io.rhizome.node.policy.quorum.QuorumState.*")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..", "java.nio..", "java.time..", "java.util.concurrent..", "org.slf4j..");

  @ArchTest
  static final ArchRule letsClientsAndJobsInThroughTheIngressOnly =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.rhizome.node.serving.ingress..", "io.rhizome.node.serving.dispatch..")
          .and()
          .haveNameNotMatching(".*[.]ForwardService.*")
          .should()
          .callMethodWhere(
              target(owner(type(Serving.class))).and(target(nameMatching("serve.*|stream"))));

  @ArchTest
  static final ArchRule keepsFeaturesOutOfTheMeshTransport =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node.mesh.(transport|gossip|inbound|link|paths|relay)..")
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackage("io.rhizome.node..")
                  .or(
                      resideInAnyPackage(
                          "io.rhizome.node.mesh.(transport|gossip|inbound|link|paths|relay)..",
                          "io.rhizome.node.mesh.identity",
                          "io.rhizome.node.base.memory",
                          "io.rhizome.node.base.outbound",
                          "io.rhizome.node.base.runtime",
                          "io.rhizome.node.keys")));

  @ArchTest
  static final ArchRule keepsOnlyWiringInTheRootPackage =
      classes()
          .that()
          .resideInAPackage("io.rhizome.node.daemon")
          .and()
          .areTopLevelClasses()
          .should()
          .haveNameMatching(".*[.](Node|RequestsForPlacement|[A-Za-z]+Wiring|package-info)");

  @ArchTest
  static final ArchRule hasNoCyclesBetweenPackages =
      slices()
          .matching("io.rhizome.(**)")
          .should()
          .beFreeOfCycles()
          // The executor is another module, whose tasks use its tensors.
          .ignoreDependency(
              resideInAPackage("io.rhizome.node.executor.."), DescribedPredicate.alwaysTrue());

  /** Counts each folder of a subject together with its subpackages. */
  @ArchTest
  static final ArchRule hasNoCyclesBetweenFolders =
      slices()
          .matching("io.rhizome.node.(base|mesh|serving|observability).(*)..")
          .should()
          .beFreeOfCycles();

  /**
   * The next release deletes the packages {@code previous}, and the compiler finds their callers.
   */
  @ArchTest
  static final ArchRule keepsWhatTheLastReleaseNeedsInThePackagesPrevious =
      noClasses()
          .that()
          .resideOutsideOfPackage("..previous")
          .should()
          .accessTargetWhere(
              uses("io.rhizome.gossip.Member", "protocol")
                  .or(
                      uses(
                          "io.rhizome.(mesh.)?v1..*",
                          "[gs]et(Takes(Origins|NoFarNodes|Handovers)|RanksDuties|ProxiedNeedKeys)")));

  @ArchTest
  static final ArchRule usesRolloutsThroughTheWiringOnly =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.models.rollout")
          .and()
          .doNotBelongToAnyOf(Node.class, ModelsWiring.class)
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.models.rollout");

  @ArchTest
  static final ArchRule leavesTelemetryToTheWiring =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.rhizome.node.daemon", "io.rhizome.node.observability.telemetry")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.observability.telemetry");

  @ArchTest
  static final ArchRule keepsThePublicPortsOutOfTheRequestPath =
      noClasses()
          .that()
          .resideInAnyPackage(
              "io.rhizome.node.serving.dispatch..", "io.rhizome.node.observability.telemetry")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.rhizome.node.serving.(api|ports|ingress)..");

  @ArchTest
  static final ArchRule readsClocksThroughTheRuntimeOnly =
      outsideTheRuntime()
          .should()
          .accessTargetWhere(
              uses("java.lang.System", "nanoTime|currentTimeMillis")
                  .or(uses("java.time..*", "now|system.*|tick(Millis|Seconds|Minutes)"))
                  .or(uses("java.util.Date", "<init>").and(not(taking(long.class))))
                  .or(uses("java.util.(Gregorian)?Calendar", "getInstance|<init>"))
                  .or(uses("com.google.common.base.(Stopwatch|Ticker)", ".*"))
                  .or(uses("com.google.common.base.Suppliers", "memoizeWithExpiration")));

  @ArchTest
  static final ArchRule getsThreadsFromTheRuntimeOnly =
      outsideTheRuntime()
          .should()
          .accessTargetWhere(
              uses("java.lang.Thread|java.util.Timer|.*[.]DefaultThreadFactory", "<init>")
                  .or(
                      uses(".*[.](Executors|EventLoopGroups)", "new.*|.*ThreadFactory")
                          .or(uses(".*(ThreadPoolExecutor|EventLoopGroup)", "<init>"))
                          .and(not(taking(ThreadFactory.class)))));

  @ArchTest
  static final ArchRule usesNoHiddenTimerOrPool =
      outsideTheRuntime()
          .should()
          .accessTargetWhere(
              uses(FUTURES, "orTimeout|completeOnTimeout|delayedExecutor|defaultExecutor")
                  .or(uses(FUTURES, ".*Async").and(not(taking(Executor.class))))
                  .or(uses("java.util..*", "parallel.*"))
                  .or(uses(".*[.](ForkJoinPool|CommonPools|GlobalEventExecutor)", ".*")));

  /** A generator with a given seed is a pure function, and so is allowed. */
  @ArchTest
  static final ArchRule getsRandomnessFromTheRuntimeOnly =
      outsideTheRuntime()
          .should()
          .accessTargetWhere(
              uses("java.util.(Splittable)?Random", "<init>")
                  .and(not(taking(long.class)))
                  .or(uses("java.util.concurrent.ThreadLocalRandom", "current"))
                  .or(uses("java.util.random..*", "of|getDefault"))
                  .or(uses("java.lang.(Strict)?Math|java.util.UUID", "random.*"))
                  .or(uses("java.util.Collections", "shuffle").and(not(taking(Random.class)))));

  /** Secrets bypass the runtime, so that no substitute for it can make them predictable. */
  @ArchTest
  static final ArchRule usesSecureRandomForSecretsOnly =
      outsideTheRuntime()
          .and()
          .haveNameNotMatching(
              ".*[.](MeshKey|MeshKeyBody|TokenKey|Nonces|RelayTicket|PairingCode|PairingOffer.*)")
          .should()
          .dependOnClassesThat()
          .areAssignableTo(SecureRandom.class);

  @ArchTest
  static final ArchRule createsTheRuntimeInNodeOnly =
      outsideTheRuntime()
          .and()
          .doNotBelongToAnyOf(Node.class)
          .should()
          .accessTargetWhere(uses(NodeRuntime.class.getName(), "system|<init>"));

  /** A class takes the parts that it uses as arguments, and never a wiring class that has them. */
  @ArchTest
  static final ArchRule keepsTheWiringOutOfFeatures =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.rhizome.node.daemon")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.rhizome.node.daemon");

  @ArchTest
  static final ArchRule getsStateFilesFromTheWiring =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.rhizome.node.daemon",
              "io.rhizome.node.base..",
              "io.rhizome.node.policy.(certificates|sealing)")
          .should()
          .accessTargetWhere(uses(NodeConfig.class.getName(), "data"));

  @ArchTest
  static final ArchRule getsConnectionsFromTheWiring =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.rhizome.node.daemon",
              "io.rhizome.node.(base|mesh)..",
              "io.rhizome.node.policy.join",
              "io.rhizome.node.serving.ports.grpc")
          .should()
          .accessTargetWhere(
              uses("io.grpc..*ChannelBuilder|io.grpc.Grpc", "for.*|new.*")
                  .or(uses("io.rhizome..*[.](MeshChannels|OutboundHttp)", "<init>")));

  /**
   * Selects the classes of the daemon, but for the stores of policy and jobs, which have their own
   * ports.
   */
  private static GivenClassesConjunction outsideTheRuntime() {
    return noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.rhizome.node.(executor|protocol|keys|manifest)..",
            "io.rhizome.node.policy",
            "io.rhizome.node.policy.(raft|follower|time)..",
            "io.rhizome.node.jobs",
            "io.rhizome.node.jobs.(cluster|ignite|journal|migration|plan|site)..")
        .and()
        .resideOutsideOfPackage("io.rhizome.node.base.runtime");
  }

  /** Matches calls and method references by patterns for the names of the class and its member. */
  private static DescribedPredicate<JavaAccess<?>> uses(String owner, String member) {
    return DescribedPredicate.describe(
        owner + "#" + member,
        access ->
            access.getTargetOwner().getName().matches(owner) && access.getName().matches(member));
  }

  private static DescribedPredicate<JavaAccess<?>> taking(Class<?> parameter) {
    return DescribedPredicate.describe(
        "taking a " + parameter.getSimpleName(),
        access ->
            access.getTarget() instanceof CodeUnitAccessTarget target
                && target.getRawParameterTypes().stream()
                    .anyMatch(type -> type.isEquivalentTo(parameter)));
  }

  /** Leaves out the jars in which the lower modules share their fixtures. */
  static final class NoTestJars implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("-tests.jar");
    }
  }
}
