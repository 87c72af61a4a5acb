// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs the distribution's {@code rhizome} command in this JVM, which saves almost a second of
 * startup per command. Only for client commands: those that read the environment or start a node
 * need their own process. Thread-safe.
 */
public final class InProcessCli {
  private final ClassLoader classes;
  private final Method run;

  private InProcessCli(Path libraries) throws IOException, ReflectiveOperationException {
    List<URL> jars = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(libraries, "*.jar")) {
      for (Path jar : files) {
        jars.add(url(jar));
      }
    }
    classes = new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    run =
        classes
            .loadClass("io.rhizome.node.cli.Main")
            .getMethod("run", PrintWriter.class, PrintWriter.class, String[].class);
  }

  private static URL url(Path file) throws MalformedURLException {
    return file.toUri().toURL();
  }

  /** Returns the singleton, whose classes are loaded on first use. */
  public static InProcessCli get() {
    return Loaded.CLI;
  }

  private static final class Loaded {
    static final InProcessCli CLI = load();

    private static InProcessCli load() {
      // Log only warnings, as the launcher does. The logger reads this property at startup.
      System.setProperty("rhizome.log", "warn");
      try {
        return new InProcessCli(Checkout.find().libraries());
      } catch (IOException | ReflectiveOperationException e) {
        throw new IllegalStateException("cannot load the CLI from the distribution", e);
      }
    }
  }

  /**
   * Runs a command to completion. On timeout, interrupts it and throws an {@link
   * IllegalStateException} with its output.
   */
  public Command run(Duration limit, List<String> words) throws InterruptedException {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Object[] arguments = {
      new PrintWriter(out, true), new PrintWriter(err, true), words.toArray(String[]::new)
    };
    FutureTask<Integer> task = new FutureTask<>(() -> (Integer) run.invoke(null, arguments));
    Thread thread = new Thread(task, "rhizome " + words.get(0));
    thread.setDaemon(true);
    thread.setContextClassLoader(classes);
    thread.start();
    try {
      int exit = task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return new Command(List.copyOf(words), exit, out.toString(), err.toString());
    } catch (TimeoutException e) {
      task.cancel(true);
      throw new IllegalStateException(
          "timed out after " + limit + ": rhizome " + String.join(" ", words) + "\n" + out + err,
          e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("rhizome " + String.join(" ", words), e);
    }
  }
}
