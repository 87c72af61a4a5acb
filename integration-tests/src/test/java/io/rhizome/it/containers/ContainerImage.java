// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.containers;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.testcontainers.DockerClientFactory;

/**
 * The container image for tests. Needs a local Docker daemon, and either an image named {@value
 * #BASE} or root and debootstrap to build it. Otherwise the tests are skipped with a message. CI
 * always runs them.
 */
final class ContainerImage {
  private static final String BASE = "rhizome-base";
  private static final String IMAGE = "rhizome-it";
  private static final Duration LOOK_LIMIT = Duration.ofSeconds(60);
  private static final Duration BUILD_LIMIT = Duration.ofMinutes(6);

  private ContainerImage() {}

  /** Builds the image and returns its name. Skips the test if a prerequisite is missing. */
  static String build(Checkout checkout, Class<?> test) throws IOException, InterruptedException {
    assume(test, missing());
    List<String> build = List.of(checkout.root().resolve("deploy/image").toString(), IMAGE, BASE);
    Command.run(checkout.root(), BUILD_LIMIT, build).orThrow();
    return IMAGE;
  }

  /** Skips the test with a message if a prerequisite is missing. */
  static void assume(Class<?> test, String missing) {
    if (!missing.isEmpty()) {
      System.out.println("SKIPPED " + test.getSimpleName() + ": " + missing);
    }
    Assumptions.assumeTrue(missing.isEmpty(), missing);
  }

  private static String missing() throws IOException, InterruptedException {
    if (!DockerClientFactory.instance().isDockerAvailable()) {
      return "no Docker daemon answers";
    }
    Path here = Path.of("").toAbsolutePath();
    boolean based =
        Command.run(here, LOOK_LIMIT, List.of("docker", "image", "inspect", BASE)).exit() == 0;
    boolean canMake = Files.isExecutable(Path.of("/usr/sbin/debootstrap")) && isRoot();
    return based || canMake ? "" : "no image " + BASE + ", and no root and debootstrap to make it";
  }

  static boolean isRoot() throws IOException {
    return (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid") == 0;
  }
}
