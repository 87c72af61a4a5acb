// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ServingError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ColdLoadsTest {
  private static final long FOREVER = Long.MAX_VALUE;
  private static final long SECOND = 1_000_000_000L;

  private final ServingFixture mesh = new ServingFixture();
  private final ColdLoads loads = new ColdLoads(mesh.models, mesh::now);

  private static final class Waiter implements ColdLoads.Waiter {
    final List<String> heard = new ArrayList<>();

    @Override
    public void loaded() {
      heard.add("loaded");
    }

    @Override
    public void failed(ServingError error) {
      heard.add(error.code() + ": " + error.message());
    }
  }

  private Waiter waiting() {
    Waiter waiter = new Waiter();
    loads.await("digits", 1, FOREVER, waiter);
    return waiter;
  }

  @Test
  void limitsTheWaitersOfALoad() {
    mesh.storesHere(1);
    List<Waiter> waiters = new ArrayList<>();
    for (int i = 0; i < ColdLoads.MAX_WAITING; i++) {
      waiters.add(waiting());
    }
    assertThat(waiting().heard)
        .containsExactly("OVERLOADED: 1024 requests are already waiting for the model to load");

    loads.removeWaiter("digits", 1, waiters.get(0));
    assertThat(waiting().heard).as("there is room again").isEmpty();
    mesh.endsLoad();

    assertThat(waiters.get(0).heard).isEmpty();
    assertThat(waiters.subList(1, waiters.size()))
        .allSatisfy(waiter -> assertThat(waiter.heard).containsExactly("loaded"));
    assertThat(mesh.loads).hasSize(1);
  }

  @Test
  void doesNotWaitForALoadedModel() {
    mesh.holdsHere(1);

    assertThat(waiting().heard).containsExactly("loaded");
    assertThat(mesh.loads).isEmpty();
  }

  @Test
  void eachVersionIsALoadOfItsOwn() {
    mesh.storesHere(1);
    loads.await("digits", 2, FOREVER, new Waiter());
    loads.await("digits", 1, FOREVER, new Waiter());

    assertThat(mesh.loads).hasSize(2);
  }

  @Test
  void anUnexpectedLoadExceptionFailsTheWaiters() {
    mesh.storesHere(1);
    Waiter waiter = waiting();

    mesh.loads.get(0).completeExceptionally(new IllegalStateException());

    assertThat(waiter.heard)
        .containsExactly("UNAVAILABLE: could not load the model: java.lang.IllegalStateException");
  }

  @Test
  void modelsAreLoadedInTheOrderInWhichTheyWereAskedFor() {
    for (int version = 1; version <= 5; version++) {
      loads.await("digits", version, FOREVER, new Waiter());
    }
    assertThat(mesh.loads).as("one is under way, and one is next").hasSize(2);

    mesh.loads.get(0).complete(null);
    mesh.loads.get(1).complete(null);

    assertThat(mesh.loads).hasSize(4);
  }

  @Test
  void rejectsWithARetryTimeButKeepsLoadingIfTheWaitIsTooLong() {
    loads.await("digits", 1, FOREVER, new Waiter());
    mesh.passTime(Duration.ofSeconds(2));
    mesh.loads.get(0).complete(null);
    for (int version = 2; version <= 4; version++) {
      loads.await("digits", version, FOREVER, new Waiter());
    }

    Waiter hurried = new Waiter();
    loads.await("digits", 5, mesh.now() + 7 * SECOND, hurried);
    Waiter patient = new Waiter();
    loads.await("digits", 5, mesh.now() + 9 * SECOND, patient);

    assertThat(hurried.heard)
        .containsExactly(
            "UNAVAILABLE: the model will be loaded after 3 others, which takes about 8000 ms more");
    assertThat(patient.heard).isEmpty();
    for (int i = 1; i <= 4; i++) {
      mesh.loads.get(i).complete(null);
    }
    assertThat(patient.heard).containsExactly("loaded");
  }

  @Test
  void keepsTheLoadTimeEstimateOverAnIdlePeriod() {
    loads.await("digits", 1, FOREVER, new Waiter());
    mesh.passTime(Duration.ofSeconds(2));
    mesh.loads.get(0).complete(null);
    mesh.passTime(Duration.ofMinutes(1));
    loads.await("digits", 2, FOREVER, new Waiter());

    Waiter hurried = new Waiter();
    loads.await("digits", 2, mesh.now() + SECOND, hurried);

    assertThat(hurried.heard)
        .containsExactly("UNAVAILABLE: the model is being loaded, which takes about 2000 ms more");
  }
}
