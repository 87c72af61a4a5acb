// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.rules;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

class ExperimentRulesTest {
  @Test
  void experimentsAreAsDeterministicAsTheSimulator() {
    JavaClasses experiments =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.rhizome.simulator.experiment");

    CoreRules.SIMULATOR_SEES_THE_CORE.check(experiments);
    CoreRules.CORE_HAS_NO_IO.check(experiments);
    CoreRules.CORE_HAS_NO_THREADS_NOR_HASH_ORDER.check(experiments);
    CoreRules.CORE_IS_DETERMINISTIC.check(experiments);
  }
}
