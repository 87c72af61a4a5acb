// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

@AnalyzeClasses(
    packages = {
      "io.rhizome.node.cli",
      "io.rhizome.client",
      "io.rhizome.node.keys",
      "io.rhizome.node.manifest"
    },
    importOptions = ImportOption.DoNotIncludeTests.class)
class CliArchitectureTest {
  /** The client library, the protocol, and the modules that those two bring. */
  private static final DescribedPredicate<JavaClass> CLIENT_AND_PROTOCOL =
      resideInAnyPackage(
          "io.rhizome.(client|v1|mesh.v1|text|plugin|gossip|store)..",
          "io.rhizome.node.(protocol|keys|manifest)..");

  /**
   * The data that commands exchange with nodes, with the functions that parse, check and format
   * them. Add no class that starts a thread, opens a connection or holds a node's state.
   */
  private static final DescribedPredicate<JavaClass> VALUE_TYPES =
      DescribedPredicate.or(
          // Policy: documents, signed changes, and the rules that judge them before they are sent.
          resideInAnyPackage("io.rhizome.node.policy.(resources|enrollment|fleet)"),
          named("policy", "Change|EpochStatement|Origin|Proof|Proposal|ProposalId"),
          named("policy", "Resource|ResourceKey|Policy(Codec|Image|Limits|Record|Snapshot)"),
          named("policy.*", "ApiKey|KeyText|Role|CertifiedHosts|NodeCertificate"),
          named("policy.*", "ExpiryClock|PairingOffer|RevokedCredentials"),
          named("observability.alerts.rules", "AlertPolicy|AlertRule"),
          // What a member advertises, and the grant with which a browser signs in.
          named("mesh.*", "EngineResidency|MemberAddresses|RightsLabels|Delegation"),
          // Formats: the inference protocol as JSON, bundles, and the kinds of media files.
          resideInAnyPackage("io.rhizome.node.(serving.api.json|models.bundles.format)"),
          named("executor.image", "MediaFormat"),
          // Names, texts and errors.
          resideInAnyPackage("io.rhizome.node.base.text"),
          named(".*", "EngineAddress|ProblemKind|TaskOutputs|VersionKey"),
          assignableTo(Exception.class));

  /** The classes that find this machine's own node, for a command's default address and key. */
  private static final DescribedPredicate<JavaClass> FINDERS_OF_THE_OWN_NODE =
      named("cli.options", "UserMesh|OtherNodes");

  /**
   * The root package puts all commands together, and the next release deletes {@code previous}. The
   * other packages outside of {@code local} hold the commands that call a node.
   */
  @ArchTest
  static final ArchRule remoteCommandsSeeOnlyTheClientTheProtocolAndValues =
      classes()
          .that(
              resideInAPackage("io.rhizome.node.cli.*")
                  .and(resideOutsideOfPackages("..cli.local..", "..cli.previous"))
                  .and(not(FINDERS_OF_THE_OWN_NODE)))
          .should()
          .onlyDependOnClassesThat(
              resideOutsideOfPackages("io.rhizome..")
                  .or(resideInAPackage("io.rhizome.node.cli.*"))
                  .or(CLIENT_AND_PROTOCOL)
                  .or(VALUE_TYPES));

  @ArchTest
  static final ArchRule hasNoCyclesBetweenPackages =
      slices().matching("io.rhizome.(**)").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule opensConnectionsThroughTheClientLibraryOnly =
      noClasses()
          .that()
          .resideInAPackage("io.rhizome.node.cli..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("io.grpc.netty..");

  /** Matches classes and their nested classes by patterns for the package and the simple name. */
  private static DescribedPredicate<JavaClass> named(String inPackage, String names) {
    String pattern = "io.rhizome.(node.)?(%s)[.](%s)([$].*)?".formatted(inPackage, names);
    return DescribedPredicate.describe(
        names, type -> type.getBaseComponentType().getName().matches(pattern));
  }
}
