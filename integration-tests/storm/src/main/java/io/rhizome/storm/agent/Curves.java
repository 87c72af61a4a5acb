// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import io.rhizome.storm.jvm.Scheduler;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.math.BigInteger;
import org.bouncycastle.asn1.x9.X9ECParameters;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.math.ec.ECPoint;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.util.Arrays;

/**
 * Multiplies the JDK's points of the curve P-256 with Bouncy Castle. The JDK's types are internal,
 * so the build cannot name them.
 */
final class Curves {
  private static final X9ECParameters CURVE = CustomNamedCurves.getByName("secp256r1");

  private final Method getField;
  private final Method toPublic;
  private final Method fromPublic;
  private final Method setValue;
  private final Constructor<?> newProjective;

  Curves() throws ReflectiveOperationException {
    Class<?> affine = Class.forName("sun.security.ec.point.AffinePoint");
    Class<?> projective = Class.forName("sun.security.ec.point.ProjectivePoint$Mutable");
    getField = Class.forName("sun.security.ec.ECOperations").getMethod("getField");
    Class<?> field = getField.getReturnType();
    toPublic = affine.getMethod("toECPoint");
    fromPublic = affine.getMethod("fromECPoint", java.security.spec.ECPoint.class, field);
    setValue = projective.getMethod("setValue", affine);
    newProjective = projective.getConstructor(field);
  }

  /** Takes an affine point and a little-endian factor, and returns a projective point. */
  Object multiply(Object operations, Object point, byte[] factor) {
    try {
      ECPoint product =
          multiply(
              (java.security.spec.ECPoint) toPublic.invoke(point),
              new BigInteger(1, Arrays.reverse(factor)).mod(CURVE.getN()));
      Object field = getField.invoke(operations);
      // A new point has z = 0, which the JDK reads as infinity.
      Object result = newProjective.newInstance(field);
      if (product.isInfinity()) {
        return result;
      }
      var affine =
          new java.security.spec.ECPoint(
              product.getAffineXCoord().toBigInteger(), product.getAffineYCoord().toBigInteger());
      return setValue.invoke(result, fromPublic.invoke(null, affine, field));
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      throw Scheduler.broken(new IllegalStateException("storms multiply only points of P-256", e));
    }
  }

  private static ECPoint multiply(java.security.spec.ECPoint affine, BigInteger factor) {
    ECPoint point = CURVE.getCurve().validatePoint(affine.getAffineX(), affine.getAffineY());
    return point.equals(CURVE.getG())
        ? new FixedPointCombMultiplier().multiply(CURVE.getG(), factor).normalize()
        : point.multiply(factor).normalize();
  }
}
