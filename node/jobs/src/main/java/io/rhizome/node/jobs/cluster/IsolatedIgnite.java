// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobThread;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Starts Ignite in a class loader of its own. Once nothing refers to this object or its members,
 * the JVM can unload Ignite's classes, their compiled code and their static data.
 *
 * <p>Ignite leaves thread-local values on each thread that calls it, and they would keep its
 * classes loaded. So only threads that end with the store call it: each {@link JobThread}, and
 * short-lived threads on behalf of all others.
 */
public final class IsolatedIgnite implements Cluster.Starter {
  private static final String ADAPTER = "io.rhizome.node.jobs.ignite.";
  private static final List<String> ISOLATED = List.of(ADAPTER, "org.apache.ignite.");

  /**
   * The classes of the deserialization filter that Ignite installs for the whole JVM. It cannot be
   * removed, and a later start fails unless it finds its own classes in it.
   */
  private static final Set<String> SHARED =
      Set.of(
          "org.apache.ignite.internal.ClassSet",
          "org.apache.ignite.internal.ClassSet$Node",
          "org.apache.ignite.lang.IgnitePredicate",
          "org.apache.ignite.marshaller.IgniteMarshallerClassFilter",
          "org.apache.ignite.marshaller.IgniteObjectInputFilter");

  private static final long IDLE_SECONDS = 5;

  private final ClassLoader loader = new Loader(IsolatedIgnite.class.getClassLoader());

  /** The threads of the callers bound the number of these. */
  private final ExecutorService threads =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          IsolatedIgnite::newThread);

  private static Thread newThread(Runnable work) {
    Thread thread = new Thread(work, "jobs-store-call");
    thread.setDaemon(true);
    return thread;
  }

  @Override
  public Cluster start(SiteNode node, Path directory, boolean alone) {
    try {
      Object member =
          loader
              .loadClass(ADAPTER + "IgniteMember")
              .getConstructor(SiteNode.class, Path.class, boolean.class)
              .newInstance(node, directory, alone);
      return confine(Cluster.class, member);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException failure
          ? failure
          : new IllegalStateException(e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the installation lacks a class of the job store", e);
    }
  }

  /**
   * Wraps an object so that its calls, and those of the stores that it returns, run on short-lived
   * threads.
   */
  private <T> T confine(Class<T> port, Object target) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, arguments) -> {
              Object result = call(() -> method.invoke(target, arguments));
              return result instanceof JobStore ? confine(JobStore.class, result) : result;
            }));
  }

  private Object call(Callable<Object> call) throws Throwable {
    try {
      return Thread.currentThread() instanceof JobThread
          ? call.call()
          : await(threads.submit(call));
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  /** Waits for a call. Only the node's shutdown interrupts a caller. */
  private static Object await(Future<Object> call) throws Throwable {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw Objects.requireNonNull(e.getCause());
    } catch (InterruptedException e) {
      call.cancel(true);
      Thread.currentThread().interrupt();
      throw new JobException(JobException.Code.UNAVAILABLE, "this node is shutting down", e);
    }
  }

  /** Defines the isolated classes itself, from its parent's files. */
  private static final class Loader extends ClassLoader {
    static {
      registerAsParallelCapable();
    }

    Loader(ClassLoader parent) {
      super("jobs", parent);
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (SHARED.contains(name) || ISOLATED.stream().noneMatch(name::startsWith)) {
        return super.loadClass(name, resolve);
      }
      synchronized (getClassLoadingLock(name)) {
        Class<?> loaded = findLoadedClass(name);
        return loaded == null ? findClass(name) : loaded;
      }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
        if (in == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] code = in.readAllBytes();
        // A thread keeps the domains of the code that created it, so none may name this loader.
        return defineClass(name, code, 0, code.length, Loader.class.getProtectionDomain());
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
