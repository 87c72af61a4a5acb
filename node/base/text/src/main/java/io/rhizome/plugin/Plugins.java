// SPDX-License-Identifier: Apache-2.0
package io.rhizome.plugin;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Function;
import java.util.jar.JarFile;

/**
 * The plug-in jars of this process. They belong to the process, like its class path, because every
 * check of a policy document must know the same routers and placement rules. Thread-safe.
 */
public final class Plugins {
  private static final ClassLoader CLASS_PATH = Plugins.class.getClassLoader();

  private static volatile ClassLoader loader = CLASS_PATH;

  private Plugins() {}

  /**
   * Replaces the plug-ins. Call it before anything reads policy.
   *
   * @throws ConfigException if a file is missing or is not a jar
   */
  public static void use(List<Path> jars) {
    URL[] urls = jars.stream().map(Plugins::open).toArray(URL[]::new);
    loader = jars.isEmpty() ? CLASS_PATH : new URLClassLoader("plug-ins", urls, CLASS_PATH);
  }

  private static URL open(Path jar) {
    if (!Files.isRegularFile(jar)) {
      throw new ConfigException("plug-in " + jar + ": no such file; name the jar that you built");
    }
    try {
      new JarFile(jar.toFile()).close();
      return jar.toUri().toURL();
    } catch (IOException e) {
      throw new ConfigException(
          "plug-in %s: is not a jar (%s); pack the classes with `jar --create`"
              .formatted(jar, e.getMessage()));
    }
  }

  /** Returns the loader of the class path and the plug-ins. */
  public static ClassLoader loader() {
    return loader;
  }

  /**
   * Builds a registry of the classes that the class path and the plug-ins list for a service.
   *
   * @throws ConfigException if a class cannot be used
   */
  public static <S, R> R discover(
      Class<S> service, Function<List<ServiceLoader.Provider<S>>, R> registry) {
    try {
      return registry.apply(ServiceLoader.load(service, loader).stream().toList());
    } catch (ServiceConfigurationError | LinkageError | RuntimeException e) {
      throw new ConfigException(
          "a plug-in cannot be used: %s%s; check its META-INF/services/%s, and build it against this release with --release 25"
              .formatted(
                  e.getMessage(),
                  e.getCause() == null ? "" : " (" + e.getCause() + ")",
                  service.getName()));
    }
  }
}
