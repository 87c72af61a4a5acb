// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rhizome.storm.WorldJvm;
import io.rhizome.storm.jvm.Hook;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.reflect.AccessFlag;
import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A hook whose member has left the JDK, a library or the product would do nothing, unnoticed. */
final class HooksTest {
  @Test
  void everyHookNamesAMemberThatExists() throws IOException {
    assumeTrue(WorldJvm.SUPPORTED, WorldJvm.NEEDS);
    List<Hooks.Bound> unmatched = new ArrayList<>();
    for (Hooks.Bound hook : Agent.HOOKS.all()) {
      if (!matches(hook, hook.owner())) {
        unmatched.add(hook);
      }
    }

    assertThat(Agent.HOOKS.all()).extracting(Hooks.Bound::kind).contains(Hook.Kind.values());
    assertThat(unmatched).isEmpty();
  }

  private static boolean matches(Hooks.Bound hook, String owner) throws IOException {
    URL file = ClassLoader.getSystemResource(owner + ".class");
    if (file == null) {
      return false;
    }
    ClassModel type;
    try (InputStream in = file.openStream()) {
      type = ClassFile.of().parse(in.readAllBytes());
    }
    boolean jdk = file.getProtocol().equals("jrt");
    var method =
        type.methods().stream()
            .filter(any -> any.methodName().equalsString(hook.name()))
            .filter(any -> any.methodType().equalsString(hook.descriptor()))
            .findAny();
    return switch (hook.kind()) {
      case FIELD ->
          (!jdk || Agent.rewrites(owner, true))
              && type.fields().stream()
                  .filter(field -> field.flags().has(AccessFlag.STATIC))
                  .anyMatch(field -> field.fieldName().equalsString(hook.name()));
      case BODY, BEFORE, AFTER ->
          Agent.rewrites(owner, jdk)
              && method.filter(found -> found.code().isPresent()).isPresent();
      case CALL, EVERY_CALL -> method.isPresent() || inherits(hook, type);
    };
  }

  private static boolean inherits(Hooks.Bound hook, ClassModel type) throws IOException {
    for (ClassEntry parent : type.interfaces()) {
      if (matches(hook, parent.asInternalName())) {
        return true;
      }
    }
    return false;
  }
}
