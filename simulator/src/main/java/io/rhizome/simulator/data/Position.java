// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.data;

/** A place on the earth, in degrees. */
public record Position(double latitude, double longitude) {
  private static final double EARTH_RADIUS_KM = 6371;

  /** Light in fibre needs 0.01 ms for a kilometre and back; cables run half as far again. */
  private static final double MILLIS_PER_KM = 0.015;

  private static final double ACCESS_MILLIS = 2;

  public Position {
    if (!(Math.abs(latitude) <= 90 && Math.abs(longitude) <= 180)) {
      throw new IllegalArgumentException(
          "latitude %s and longitude %s are no position; write degrees from -90 to 90 and from -180 to 180"
              .formatted(latitude, longitude));
    }
  }

  /** Estimates the round trip from the distance on a great circle. */
  public double roundTripMillis(Position other) {
    double north = StrictMath.sin(Math.toRadians(other.latitude - latitude) / 2);
    double east = StrictMath.sin(Math.toRadians(other.longitude - longitude) / 2);
    double narrowing =
        StrictMath.cos(Math.toRadians(latitude)) * StrictMath.cos(Math.toRadians(other.latitude));
    double haversine = Math.min(1, north * north + narrowing * east * east);
    double km = 2 * EARTH_RADIUS_KM * StrictMath.asin(Math.sqrt(haversine));
    return ACCESS_MILLIS + MILLIS_PER_KM * km;
  }
}
