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
 * and a build for release 17 cannot name them.
 */
final class Curves {
  private static final X9ECParameters CURVE = CustomNamedCurves.getByName("secp256r1");

  private final Method getX;
  private final Method getY;
  private final Method asNumber;
  private final Method getField;
  private final Method getElement;
  private final Method setValue;
  private final Constructor<?> newAffine;
  private final Constructor<?> newProjective;

  Curves() throws ReflectiveOperationException {
    Class<?> affine = Class.forName("sun.security.ec.point.AffinePoint");
    Class<?> projective = Class.forName("sun.security.ec.point.ProjectivePoint$Mutable");
    getX = affine.getMethod("getX");
    getY = affine.getMethod("getY");
    Class<?> element = getX.getReturnType();
    asNumber = element.getMethod("asBigInteger");
    getField = element.getMethod("getField");
    getElement = getField.getReturnType().getMethod("getElement", BigInteger.class);
    setValue = projective.getMethod("setValue", affine);
    newAffine = affine.getConstructor(element, element);
    newProjective = projective.getConstructor(getField.getReturnType());
  }

  /** Takes an affine point and a little-endian factor, and returns a projective point. */
  Object multiply(Object point, byte[] factor) {
    try {
      Object x = getX.invoke(point);
      ECPoint product =
          multiply(
              (BigInteger) asNumber.invoke(x),
              (BigInteger) asNumber.invoke(getY.invoke(point)),
              new BigInteger(1, Arrays.reverse(factor)).mod(CURVE.getN()));
      Object field = getField.invoke(x);
      // A new point has z = 0, which the JDK reads as infinity.
      Object result = newProjective.newInstance(field);
      return product.isInfinity()
          ? result
          : setValue.invoke(
              result,
              newAffine.newInstance(
                  getElement.invoke(field, product.getAffineXCoord().toBigInteger()),
                  getElement.invoke(field, product.getAffineYCoord().toBigInteger())));
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      throw Scheduler.broken(new IllegalStateException("storms multiply only points of P-256", e));
    }
  }

  private static ECPoint multiply(BigInteger x, BigInteger y, BigInteger factor) {
    ECPoint point = CURVE.getCurve().validatePoint(x, y);
    return point.equals(CURVE.getG())
        ? new FixedPointCombMultiplier().multiply(CURVE.getG(), factor).normalize()
        : point.multiply(factor).normalize();
  }
}
