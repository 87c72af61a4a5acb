// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import static io.rhizome.storm.jvm.Hook.Kind.BEFORE;
import static io.rhizome.storm.jvm.Hook.Kind.BODY;
import static io.rhizome.storm.jvm.Hook.Kind.FIELD;

import com.linecorp.armeria.common.util.BlockingTaskExecutor;
import com.linecorp.armeria.common.util.EventLoopGroups;
import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.Scheduler;
import io.rhizome.storm.jvm.ThreadHooks;
import io.rhizome.storm.jvm.VirtualProcess;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.bouncycastle.crypto.agreement.jpake.JPAKEPrimeOrderGroups;

/**
 * Gives each process its own instance of the threads that libraries keep in static fields. Shared,
 * they would die with the process that used them first, and run the tasks of dead ones.
 */
public final class LibraryHooks {
  private static final long MODEL_RUN_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

  private static final String KRYO = "com/esotericsoftware/kryo/util/";
  private static final String BINDERS = "io/micrometer/core/instrument/binder/";
  private static final String BIND = ".bindTo(Lio/micrometer/core/instrument/MeterRegistry;)V";

  private LibraryHooks() {}

  @Hook(
      kind = BODY,
      of = "io/netty/util/concurrent/GlobalEventExecutor.execute(Ljava/lang/Runnable;)V")
  public static void executeGlobally(Object executor, Runnable task) {
    oneThread().execute(task);
  }

  @Hook(kind = FIELD, of = "com/linecorp/armeria/server/ServerBuilder.START_STOP_EXECUTOR")
  public static Executor oneThread() {
    return (Executor)
        VirtualProcess.current().own("one-thread", Executors::newSingleThreadExecutor);
  }

  @Hook(
      kind = BODY,
      of = "com/linecorp/armeria/common/CommonPools.workerGroup()Lio/netty/channel/EventLoopGroup;")
  public static Object armeriaLoops() {
    return VirtualProcess.current()
        .own("armeria-loops", () -> EventLoopGroups.newEventLoopGroup(1, "armeria", true));
  }

  @Hook(
      kind = BODY,
      of =
          "com/linecorp/armeria/common/CommonPools.blockingTaskExecutor()"
              + "Lcom/linecorp/armeria/common/util/BlockingTaskExecutor;")
  public static Object armeriaThreads() {
    return VirtualProcess.current()
        .own("armeria-threads", () -> BlockingTaskExecutor.builder().build());
  }

  @Hook(kind = FIELD, of = "io/grpc/internal/SharedResourceHolder.holder")
  public static Object grpcResources() {
    return VirtualProcess.current().own("grpc", LibraryHooks::newGrpcResources);
  }

  private static Object newGrpcResources() {
    try {
      Class<?> type = Class.forName("io.grpc.internal.SharedResourceHolder");
      Field holder = type.getDeclaredField("holder");
      Field factory = type.getDeclaredField("destroyerFactory");
      Constructor<?> create = type.getDeclaredConstructor(factory.getType());
      holder.setAccessible(true);
      factory.setAccessible(true);
      create.setAccessible(true);
      return create.newInstance(factory.get(holder.get(null)));
    } catch (ReflectiveOperationException e) {
      throw Scheduler.broken(e);
    }
  }

  /**
   * Makes room for one more key in the overflow area of a cuckoo table of Kryo. All identity hashes
   * are equal, so the table would otherwise double without end to separate its keys.
   */
  @Hook(
      kind = BEFORE,
      of = {
        KRYO + "ObjectMap.putStash(Ljava/lang/Object;Ljava/lang/Object;)V",
        KRYO + "IdentityMap.putStash(Ljava/lang/Object;Ljava/lang/Object;)V",
        KRYO + "IdentityObjectIntMap.putStash(Ljava/lang/Object;I)V"
      })
  public static void growStash(Object table) throws ReflectiveOperationException {
    int size = field(table, "stashSize").getInt(table);
    Field capacity = field(table, "stashCapacity");
    if (size == capacity.getInt(table)) {
      capacity.setInt(table, 2 * size);
      for (Field slots : List.of(field(table, "keyTable"), field(table, "valueTable"))) {
        int length = Array.getLength(slots.get(table));
        Object longer = Array.newInstance(slots.getType().componentType(), length + size);
        System.arraycopy(slots.get(table), 0, longer, 0, length);
        slots.set(table, longer);
      }
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  /** The real JVM's figures would make the length of a scrape differ between runs. */
  @Hook(
      kind = BODY,
      of = {
        BINDERS + "jvm/JvmMemoryMetrics" + BIND,
        BINDERS + "jvm/JvmThreadMetrics" + BIND,
        BINDERS + "system/ProcessorMetrics" + BIND
      })
  public static void bindNoMetrics() {}

  /** A process that is killed while it replaces a file must not keep its successor from it. */
  @Hook(kind = FIELD, of = "io/rhizome/store/DurableFiles.IN_USE")
  public static Set<?> filesInUse() {
    return (Set<?>) VirtualProcess.current().own("files-in-use", TreeSet::new);
  }

  @Hook(kind = FIELD, of = "io/rhizome/store/DurableFiles.LOCK")
  public static Lock filesLock() {
    return (Lock) VirtualProcess.current().own("files-lock", ReentrantLock::new);
  }

  @Hook(kind = FIELD, of = "io/rhizome/store/DurableFiles.RELEASED")
  public static Condition fileReleased() {
    return (Condition) VirtualProcess.current().own("file-released", filesLock()::newCondition);
  }

  /** Pairing runs the same exchange in a smaller group. The real one takes 8% of a storm. */
  @Hook(
      kind = FIELD,
      of = "org/bouncycastle/crypto/agreement/jpake/JPAKEPrimeOrderGroups.NIST_3072")
  public static Object pairingGroup() {
    return JPAKEPrimeOrderGroups.SUN_JCE_1024;
  }

  /** Storms run no TorchScript, whose libraries take seconds to unpack. */
  @Hook(kind = BODY, of = "io/rhizome/node/executor/backend/TorchBackend.isInstalled()Z")
  public static boolean hasTorch() {
    return false;
  }

  /** All nodes share ONNX Runtime, so the shutdown hook of its first user must not close it. */
  @Hook(kind = BODY, of = "ai/onnxruntime/OrtEnvironment$OrtEnvCloser.run()V")
  public static void keepOnnxRuntime() {}

  /** ONNX Runtime computes the real answers. This gives a run its duration. */
  @Hook(
      kind = BEFORE,
      of =
          "ai/onnxruntime/OrtSession.run(Ljava/util/Map;Ljava/util/Set;Ljava/util/Map;"
              + "Lai/onnxruntime/OrtSession$RunOptions;)Lai/onnxruntime/OrtSession$Result;")
  public static void runModel() {
    ThreadHooks.work(MODEL_RUN_NANOS);
  }
}
