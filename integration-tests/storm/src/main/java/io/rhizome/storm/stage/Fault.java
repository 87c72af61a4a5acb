// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import java.util.Optional;
import java.util.Random;

/** A kind of fault. */
@FunctionalInterface
public interface Fault {
  /** Chooses a victim and strikes. Returns empty if there is none for it now. */
  Optional<Outage> strike(Stage stage, Random random) throws Exception;
}
