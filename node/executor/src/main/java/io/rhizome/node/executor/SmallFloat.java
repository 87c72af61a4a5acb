// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

/** The floating-point numbers of 16 bits: a sign, an exponent and a fraction, as in IEEE 754. */
public enum SmallFloat {
  FP16(5, 10),
  BF16(8, 7);

  private final int fractionBits;
  private final int maxExponent;
  private final int infinity;

  SmallFloat(int exponentBits, int fractionBits) {
    this.fractionBits = fractionBits;
    this.maxExponent = (1 << (exponentBits - 1)) - 1;
    this.infinity = ((1 << exponentBits) - 1) << fractionBits;
  }

  /** Rounds to the nearest value, ties to even. Values out of range become infinite. */
  public short encode(double value) {
    int sign = Double.doubleToRawLongBits(value) < 0 ? 0x8000 : 0;
    if (Double.isNaN(value)) {
      return (short) (infinity | (1 << (fractionBits - 1)));
    }
    if (Double.isInfinite(value)) {
      return (short) (sign | infinity);
    }
    int least = 1 - maxExponent;
    int exponent = Math.max(Math.getExponent(value), least);
    // The leading 1 of the fraction adds 1 to the exponent's field, except below the least
    // exponent.
    long fraction = (long) Math.rint(Math.scalb(Math.abs(value), fractionBits - exponent));
    long bits = ((long) (exponent - least) << fractionBits) + fraction;
    return (short) (sign | Math.min(bits, infinity));
  }

  /** Returns the largest finite value. */
  public float largest() {
    return decode((short) (infinity - 1));
  }

  /** Returns the exact value of these bits. */
  public float decode(short encoded) {
    int bits = encoded & 0x7fff;
    int fraction = bits & ((1 << fractionBits) - 1);
    float value;
    if (bits >= infinity) {
      value = fraction == 0 ? Float.POSITIVE_INFINITY : Float.NaN;
    } else {
      int field = bits >> fractionBits;
      int whole = field == 0 ? fraction : fraction | (1 << fractionBits);
      value = Math.scalb((float) whole, Math.max(field, 1) - maxExponent - fractionBits);
    }
    return encoded < 0 ? -value : value;
  }
}
