// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.home;

import static io.rhizome.it.household.Household.Computer.DESKTOP;
import static io.rhizome.it.household.Household.Computer.LAPTOP;
import static io.rhizome.it.household.Household.Computer.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.household.Household;
import io.rhizome.it.household.OnDemandOllama;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Three paired computers, of which only the laptop's Ollama has models. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class HouseholdIT {
  private static final String MODEL = OnDemandOllama.MODELS.get(0);

  private static OnDemandOllama empty;
  private static OnDemandOllama ollama;
  private static Household home;

  @BeforeAll
  static void start() throws IOException {
    empty = new OnDemandOllama(1, List.of());
    ollama = new OnDemandOllama(0.1);
    home = new Household(Checkout.find());
    home.found(empty.url());
    home.join(ollama.url());
    home.connect();
    Household.await("a chat at the third computer", () -> chat(THIRD).contains("\"done\":true"));
  }

  @AfterAll
  static void stop() {
    home.close();
    ollama.close();
    empty.close();
  }

  private static String chat(Household.Computer computer) throws IOException, InterruptedException {
    return home.chat(home.url(computer), MODEL, "Hello").body();
  }

  @Test
  @Order(1)
  void theThirdComputerListsTheMachinesAndOllamasNames() throws Exception {
    Household.await(
        "the third computer in its own list",
        () -> home.type(THIRD, "node", "ls").out().matches("(?s).*LAST SEEN\n.*\\dZ.*"));
    assertThat(home.type(THIRD, "model", "ls").orThrow().out()).contains(MODEL, "laptop");
  }

  @Test
  @Order(2)
  void bothNodesAskTheClientsOfAProxyForKeys() throws IOException {
    for (Household.Computer computer : List.of(DESKTOP, LAPTOP)) {
      HttpURLConnection call =
          (HttpURLConnection) URI.create(home.url(computer) + "/api/tags").toURL().openConnection();
      call.setRequestProperty("X-Forwarded-For", "192.0.2.1");
      assertThat(call.getResponseCode()).as("%s", computer).isEqualTo(401);
      call.disconnect();
    }
  }

  @Test
  @Order(3)
  void theOwnerPausesTheLaptopWithoutAnOperatorKeyAndGetsItsMemoryBack() throws Exception {
    assertThat(ollama.loaded()).containsExactly(MODEL);

    home.type(LAPTOP, "node", "pause").orThrow();

    Household.await("free memory", () -> ollama.loaded().isEmpty());
    assertThat(chat(THIRD)).contains("\"error\"");
    assertThat(ollama.loaded()).isEmpty();

    home.type(LAPTOP, "node", "resume").orThrow();

    Household.await("an answer", () -> chat(THIRD).contains("\"done\":true"));
  }

  @Test
  @Order(4)
  void theThirdComputerNamesASleepingLaptopWithoutACriticalProblem() throws Exception {
    home.switchOff(LAPTOP);

    Household.await("an error with the laptop's name", () -> chat(THIRD).contains("laptop"));
    Household.await(
        "the laptop in the status",
        () -> home.type(THIRD, "status").out().contains("laptop is away"));
    assertThat(home.type(THIRD, "status").out()).doesNotContainIgnoringCase("critical");
  }
}
