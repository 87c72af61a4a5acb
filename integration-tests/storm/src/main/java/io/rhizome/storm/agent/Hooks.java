// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import io.rhizome.storm.jvm.Hook;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import net.bytebuddy.jar.asm.Handle;
import net.bytebuddy.jar.asm.Opcodes;
import net.bytebuddy.jar.asm.Type;
import org.jspecify.annotations.Nullable;

/** The index of all hooks, by the member that they apply to. */
final class Hooks {
  private final List<Class<?>> classes;
  private final Map<String, List<Bound>> byName = new HashMap<>();
  private final Map<String, Set<String>> hookedMethods = new HashMap<>();

  /** A hook's method, and one member that it applies to. */
  record Bound(Hook.Kind kind, String owner, String name, String descriptor, Handle method) {
    Type[] parameters() {
      return Type.getArgumentTypes(method.getDesc());
    }
  }

  Hooks(Class<?>... classes) {
    this.classes = List.of(classes);
    for (Class<?> type : classes) {
      for (Method method : type.getDeclaredMethods()) {
        Hook hook = method.getAnnotation(Hook.class);
        if (hook != null) {
          for (String member : hook.of()) {
            add(hook.kind(), member, method);
          }
        }
      }
    }
  }

  private void add(Hook.Kind kind, String member, Method method) {
    int dot = member.indexOf('.');
    int end = kind == Hook.Kind.FIELD ? member.length() : member.indexOf('(');
    Handle handle =
        new Handle(
            Opcodes.H_INVOKESTATIC,
            Type.getInternalName(method.getDeclaringClass()),
            method.getName(),
            Type.getMethodDescriptor(method),
            false);
    Bound bound =
        new Bound(
            kind,
            member.substring(0, dot),
            member.substring(dot + 1, end),
            member.substring(end),
            handle);
    byName.computeIfAbsent(bound.name, any -> new ArrayList<>()).add(bound);
    if (kind == Hook.Kind.BODY || kind == Hook.Kind.BEFORE || kind == Hook.Kind.AFTER) {
      hookedMethods
          .computeIfAbsent(bound.owner, any -> new TreeSet<>())
          .add(bound.name + bound.descriptor);
    }
  }

  List<Class<?>> classes() {
    return classes;
  }

  List<Bound> all() {
    return byName.values().stream().flatMap(List::stream).toList();
  }

  /** Returns the methods of a class whose bodies have hooks, as name and descriptor. */
  Set<String> hookedMethods(String owner) {
    return hookedMethods.getOrDefault(owner, Set.of());
  }

  /** Returns the hook of a kind for a member. The descriptor of a field is empty. */
  @Nullable Bound find(Hook.Kind kind, String owner, String name, String descriptor) {
    List<Bound> named = byName.get(name);
    for (int i = 0; named != null && i < named.size(); i++) {
      Bound hook = named.get(i);
      if (hook.kind == kind && hook.owner.equals(owner) && hook.descriptor.equals(descriptor)) {
        return hook;
      }
    }
    return null;
  }
}
