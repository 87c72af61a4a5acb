// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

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
}
