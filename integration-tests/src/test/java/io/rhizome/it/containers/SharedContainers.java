// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * The container mesh that tests share: five nodes in three sites, with digits pushed to node-1 and
 * loaded on node-4. Each test must leave all nodes running and connected. Tests are skipped if
 * {@link ContainerImage} is unavailable. The logs are printed if a test fails.
 */
final class SharedContainers implements BeforeAllCallback, TestExecutionExceptionHandler {
  static final int NODES = 5;
  static final int PUSHED_TO = 1;
  static final int LOADED_ON = 4;

  private static final ExtensionContext.Namespace OURS =
      ExtensionContext.Namespace.create(SharedContainers.class);

  private @Nullable ContainerMesh mesh;

  /** The mesh, once the first test of the class is about to run. */
  ContainerMesh mesh() {
    return Objects.requireNonNull(mesh);
  }

  /** The store closes the mesh after the class and its nested classes have run. */
  @Override
  public void beforeAll(ExtensionContext context) throws IOException, InterruptedException {
    ExtensionContext.Store store = context.getStore(OURS);
    ContainerMesh running = store.get("mesh", ContainerMesh.class);
    if (running == null) {
      running = start(context.getRequiredTestClass());
      store.put("mesh", running);
    }
    mesh = running;
  }

  private static ContainerMesh start(Class<?> test) throws IOException, InterruptedException {
    Checkout checkout = Checkout.find();
    String image = ContainerImage.build(checkout, test);
    ContainerMesh started =
        ContainerMesh.start(checkout, image, NODES, List.of("north", "south", "east"));
    try {
      started.pushDigits(PUSHED_TO);
      started.load(LOADED_ON, Digits.MODEL);
      started.awaitHolders(Digits.MODEL, 2);
      return started;
    } catch (Throwable e) {
      started.close();
      throw e;
    }
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    System.err.println(context.getDisplayName() + " failed; the nodes' logs:\n" + mesh().logs());
    throw failure;
  }
}
