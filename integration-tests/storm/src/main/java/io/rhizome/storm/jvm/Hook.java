// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.jvm;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a public static method that takes the place of other code, or runs beside it. The agent
 * rewrites classes accordingly when they load. A hook declares {@code Object} for types that are
 * not the JDK's public ones. The world's own packages are not rewritten, so a hook can call what it
 * replaces.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Hook {
  Kind kind();

  /** The methods, as {@code java/lang/Thread.sleep(J)V}, or the fields, as {@code a/B.field}. */
  String[] of();

  /** Where a hook runs. A method's receiver counts as its first argument. */
  enum Kind {
    /** In place of each call from the product or a library, with all of its arguments. */
    CALL,
    /** Like {@link #CALL}, and also for calls within the JDK. */
    EVERY_CALL,
    /** In place of each read of a static field. */
    FIELD,
    /** In place of the method's body, with as many of its arguments as the hook declares. */
    BODY,
    /** Before the method's body, with as many of its arguments as the hook declares. */
    BEFORE,
    /** After the body, with the result if there is one and then arguments. Returns the result. */
    AFTER
  }
}
