// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.household;

import static io.rhizome.it.household.Household.Computer.LAPTOP;
import static io.rhizome.it.household.Household.Computer.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import org.junit.jupiter.api.Test;

/**
 * Three paired computers, of which two have a mock Ollama. Only the desktop has an operator key.
 */
final class HouseholdIT {
  private static final String MODEL = OnDemandOllama.MODELS.get(0);

  @Test
  void eachComputerSeesTheMeshAndEachOwnerRulesTheirOwn() throws Exception {
    try (OnDemandOllama desktop = new OnDemandOllama(0.1);
        OnDemandOllama laptop = new OnDemandOllama(0.1);
        Household home = new Household(Checkout.find())) {
      home.found(desktop.url());
      home.join(laptop.url());
      home.connect();
      home.awaitOnBoth("m1-8b");

      theThirdComputerReadsTheMesh(home);
      theLaptopsOwnerPrefersAndPausesIt(home, laptop);
      aSleepingLaptopIsNamed(home, desktop);
    }
  }

  private static void theThirdComputerReadsTheMesh(Household home) throws Exception {
    Household.await("Ollama's names", () -> home.get(THIRD, "/admin/v1/mesh").contains(MODEL));
    assertThat(home.type(THIRD, "node", "ls").orThrow().out())
        .contains("desktop", "laptop", MODEL + "(idle)", "CLIENT")
        .doesNotContain("paired-");
    assertThat(home.get(THIRD, "/admin/v1/mesh")).contains("paired_computers");
  }

  private static void theLaptopsOwnerPrefersAndPausesIt(Household home, OnDemandOllama laptop)
      throws Exception {
    home.type(LAPTOP, "engine", "prefer").orThrow();
    Household.await("a chat at the preferred laptop", () -> servedBy(home).equals("laptop"));
    assertThat(laptop.loaded()).containsExactly(MODEL);

    home.type(LAPTOP, "node", "pause").orThrow();
    Household.await("free memory", () -> laptop.loaded().isEmpty());
    Household.await("a chat at the desktop", () -> servedBy(home).equals("desktop"));
    assertThat(laptop.loaded()).isEmpty();
    assertThat(home.type(LAPTOP, "node", "pause", "--on", "desktop").err()).contains("operator");
    home.type(LAPTOP, "node", "resume").orThrow();
    Household.await("a chat at the laptop again", () -> servedBy(home).equals("laptop"));
  }

  private static String servedBy(Household home) throws Exception {
    return home.chat(home.url(THIRD), MODEL, "Hello")
        .headers()
        .firstValue("rhizome-served-by")
        .orElse("");
  }

  private static void aSleepingLaptopIsNamed(Household home, OnDemandOllama desktop)
      throws Exception {
    home.switchOff(LAPTOP);
    Household.await(
        "the laptop's absence",
        () -> home.get(THIRD, "/admin/v1/problems").contains("node-absent"));
    desktop.close();
    Household.await(
        "an error that names the laptop",
        () ->
            home.chat(home.url(THIRD), MODEL, "Hello")
                .body()
                .contains("'m1:8b' is unavailable: its holders are away (laptop)"));
    assertThat(home.type(THIRD, "status").orThrow().out())
        .containsPattern("warning +laptop +node laptop is away");
  }
}
