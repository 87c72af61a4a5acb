// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import io.rhizome.storm.jvm.Hook;
import java.util.Set;
import java.util.TreeSet;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassVisitor;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.Handle;
import net.bytebuddy.jar.asm.Label;
import net.bytebuddy.jar.asm.MethodVisitor;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import org.jspecify.annotations.Nullable;

/**
 * Applies the hooks to one class. Outside the JDK it also hands monitors to {@link Monitors}. The
 * JVM verifies each class that an agent has changed, so stack maps must stay right.
 */
final class ClassRewriter extends ClassVisitor {
  private static final String MONITORS = "io/rhizome/storm/jvm/Monitors";
  private static final Set<String> MONITOR_METHODS = Set.of("wait", "notify", "notifyAll");

  private final Hooks hooks;
  private final boolean jdk;
  private final String type;
  private final Set<String> unseen;
  private boolean hasStackMaps;
  private boolean changed;

  private ClassRewriter(ClassWriter next, Hooks hooks, boolean jdk, String type) {
    super(Opcodes.ASM9, next);
    this.hooks = hooks;
    this.jdk = jdk;
    this.type = type;
    unseen = new TreeSet<>(hooks.hookedMethods(type));
  }

  /** Returns the new class file, or null if no hook applies. */
  static byte @Nullable [] rewrite(byte[] bytes, Hooks hooks, boolean jdk) {
    ClassReader reader = new ClassReader(bytes);
    ClassWriter writer = new ClassWriter(reader, 0);
    ClassRewriter rewriter = new ClassRewriter(writer, hooks, jdk, reader.getClassName());
    reader.accept(rewriter, 0);
    if (!rewriter.unseen.isEmpty()) {
      throw new IllegalStateException(
          "hooks name methods that the class lacks: " + rewriter.unseen);
    }
    return rewriter.changed ? writer.toByteArray() : null;
  }

  @Override
  public void visit(
      int version,
      int access,
      String name,
      @Nullable String signature,
      @Nullable String parent,
      String @Nullable [] interfaces) {
    int major = version & 0xffff;
    hasStackMaps = major >= Opcodes.V1_6;
    // A static method locks its class, which older formats cannot load as a constant.
    super.visit(
        major < Opcodes.V1_5 ? Opcodes.V1_5 : version, access, name, signature, parent, interfaces);
  }

  @Override
  public @Nullable MethodVisitor visitMethod(
      int access,
      String name,
      String descriptor,
      @Nullable String signature,
      String @Nullable [] exceptions) {
    if (!unseen.isEmpty()) {
      unseen.remove(name + descriptor);
    }
    boolean locks =
        !jdk
            && (access & (Opcodes.ACC_SYNCHRONIZED | Opcodes.ACC_NATIVE))
                == Opcodes.ACC_SYNCHRONIZED;
    int flags = locks ? access & ~Opcodes.ACC_SYNCHRONIZED : access;
    MethodRewriter method =
        new MethodRewriter(
            super.visitMethod(flags, name, descriptor, signature, exceptions),
            (access & Opcodes.ACC_STATIC) != 0,
            name,
            descriptor,
            locks);
    Hooks.Bound body = hooks.find(Hook.Kind.BODY, type, name, descriptor);
    if (body == null) {
      return method;
    }
    method.replaceBody(body);
    return null;
  }

  private final class MethodRewriter extends MethodVisitor {
    /** The most stack slots that a hook's arguments take. */
    private static final int EXTRA_STACK = 8;

    private final boolean isStatic;
    private final String descriptor;
    private final Hooks.@Nullable Bound before;
    private final Hooks.@Nullable Bound after;

    /** The start of the code of a synchronized method; null for any other. */
    private final @Nullable Label locked;

    MethodRewriter(
        MethodVisitor next, boolean isStatic, String name, String descriptor, boolean locks) {
      super(Opcodes.ASM9, next);
      this.isStatic = isStatic;
      this.descriptor = descriptor;
      before = hooks.find(Hook.Kind.BEFORE, type, name, descriptor);
      after = hooks.find(Hook.Kind.AFTER, type, name, descriptor);
      locked = locks ? new Label() : null;
    }

    void replaceBody(Hooks.Bound body) {
      mv.visitCode();
      callWithArguments(body, 0);
      Type result = Type.getReturnType(descriptor);
      castResult(body, result);
      mv.visitInsn(result.getOpcode(Opcodes.IRETURN));
      mv.visitMaxs(EXTRA_STACK, Type.getArgumentsAndReturnSizes(descriptor) >> 2);
      mv.visitEnd();
    }

    @Override
    public void visitCode() {
      super.visitCode();
      if (before != null) {
        callWithArguments(before, 0);
      }
      if (locked != null) {
        enterOwnMonitor();
        mv.visitLabel(locked);
      }
    }

    @Override
    public void visitInsn(int opcode) {
      if (!jdk && (opcode == Opcodes.MONITORENTER || opcode == Opcodes.MONITOREXIT)) {
        callMonitors(opcode == Opcodes.MONITORENTER ? "enter" : "exit");
        return;
      }
      if (opcode >= Opcodes.IRETURN && opcode <= Opcodes.RETURN) {
        if (after != null) {
          callWithArguments(after, opcode == Opcodes.RETURN ? 0 : 1);
          castResult(after, Type.getReturnType(descriptor));
        }
        if (locked != null) {
          exitOwnMonitor();
        }
      }
      super.visitInsn(opcode);
    }

    @Override
    public void visitMaxs(int stack, int locals) {
      if (locked != null) {
        Label thrown = new Label();
        mv.visitLabel(thrown);
        mv.visitTryCatchBlock(locked, thrown, thrown, null);
        if (hasStackMaps) {
          mv.visitFrame(Opcodes.F_FULL, 0, null, 1, new Object[] {"java/lang/Throwable"});
        }
        exitOwnMonitor();
        mv.visitInsn(Opcodes.ATHROW);
      }
      super.visitMaxs(stack + EXTRA_STACK, locals);
    }

    @Override
    public void visitMethodInsn(
        int opcode, String owner, String name, String called, boolean ofInterface) {
      Hooks.Bound hook = inPlaceOf(owner, name, called);
      if (hook == null) {
        super.visitMethodInsn(opcode, owner, name, called, ofInterface);
      } else {
        call(hook);
        castResult(hook, Type.getReturnType(called));
      }
    }

    /** Replaces the targets of method references. */
    @Override
    public void visitInvokeDynamicInsn(
        String name, String called, Handle bootstrap, Object... arguments) {
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof Handle target) {
          Hooks.Bound hook = inPlaceOf(target.getOwner(), target.getName(), target.getDesc());
          if (hook != null) {
            changed = true;
            arguments[i] = hook.method();
          }
        }
      }
      super.visitInvokeDynamicInsn(name, called, bootstrap, arguments);
    }

    @Override
    public void visitFieldInsn(int opcode, String owner, String name, String field) {
      Hooks.Bound hook =
          opcode == Opcodes.GETSTATIC ? hooks.find(Hook.Kind.FIELD, owner, name, "") : null;
      if (hook == null) {
        super.visitFieldInsn(opcode, owner, name, field);
      } else {
        call(hook);
        castResult(hook, Type.getType(field));
      }
    }

    private Hooks.@Nullable Bound inPlaceOf(String receiver, String name, String called) {
      // A call of Object's method names the receiver's type if that is an interface.
      String owner = MONITOR_METHODS.contains(name) ? "java/lang/Object" : receiver;
      Hooks.Bound hook = hooks.find(Hook.Kind.EVERY_CALL, owner, name, called);
      return hook != null || jdk ? hook : hooks.find(Hook.Kind.CALL, owner, name, called);
    }

    /** Calls a hook with the method's first arguments, after those that are on the stack. */
    private void callWithArguments(Hooks.Bound hook, int onStack) {
      Type[] parameters = hook.parameters();
      int slot = 0;
      for (int i = onStack; i < parameters.length; i++) {
        mv.visitVarInsn(parameters[i].getOpcode(Opcodes.ILOAD), slot);
        slot += parameters[i].getSize();
      }
      call(hook);
    }

    private void call(Hooks.Bound hook) {
      changed = true;
      Handle method = hook.method();
      mv.visitMethodInsn(
          Opcodes.INVOKESTATIC, method.getOwner(), method.getName(), method.getDesc(), false);
    }

    private void castResult(Hooks.Bound hook, Type wanted) {
      if (!Type.getReturnType(hook.method().getDesc()).equals(wanted)) {
        mv.visitTypeInsn(Opcodes.CHECKCAST, wanted.getInternalName());
      }
    }

    private void enterOwnMonitor() {
      if (isStatic) {
        mv.visitLdcInsn(Type.getObjectType(type));
      } else {
        mv.visitVarInsn(Opcodes.ALOAD, 0);
      }
      callMonitors("enter");
    }

    /** Passes no monitor, because optimized code may have reused the variable {@code this}. */
    private void exitOwnMonitor() {
      mv.visitMethodInsn(Opcodes.INVOKESTATIC, MONITORS, "exitLast", "()V", false);
    }

    private void callMonitors(String action) {
      changed = true;
      mv.visitMethodInsn(Opcodes.INVOKESTATIC, MONITORS, action, "(Ljava/lang/Object;)V", false);
    }
  }
}
