// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * A node's location, taken from its enrollment record and its site's policy resource, never from
 * the node's own claims, except for {@code encrypted}. Unknown strings are empty.
 *
 * @param region such as {@code eu-west}
 * @param site such as {@code plant-7}
 * @param tier such as {@code edge}
 * @param zone the data residency zone
 * @param securityLevel physical security, from 0 (public) to 4 (guarded)
 * @param pricePerGb the price of the link from the local site; 0 if not set
 * @param energyWeight the energy cost of a run, on an operator-defined scale; {@link
 *     #NO_ENERGY_WEIGHT} if not set
 * @param link the state of the link from the local site
 * @param encrypted true if the node reports that its data lies on an encrypted device
 * @param rights the tenants and models that the node may serve
 */
public record Place(
    String region,
    String site,
    String tier,
    String zone,
    int securityLevel,
    double pricePerGb,
    double energyWeight,
    LinkState link,
    boolean encrypted,
    ServingRights rights) {
  /** The weight of a site that sets none. Higher than any configured weight. */
  public static final double NO_ENERGY_WEIGHT = Double.POSITIVE_INFINITY;

  /** An unknown location. */
  public static final Place UNKNOWN =
      new Place("", "", "", "", 0).withRights(ServingRights.Fixed.UNKNOWN);

  /** Creates a place with no link price and no energy weight. */
  public Place(String region, String site, String tier, String zone, int securityLevel) {
    this(region, site, tier, zone, securityLevel, 0, NO_ENERGY_WEIGHT);
  }

  /** Creates a place with an open link. */
  public Place(
      String region,
      String site,
      String tier,
      String zone,
      int securityLevel,
      double pricePerGb,
      double energyWeight) {
    this(region, site, tier, zone, securityLevel, pricePerGb, energyWeight, LinkState.OPEN);
  }

  /** Creates a place without an encrypted device. */
  public Place(
      String region,
      String site,
      String tier,
      String zone,
      int securityLevel,
      double pricePerGb,
      double energyWeight,
      LinkState link) {
    this(region, site, tier, zone, securityLevel, pricePerGb, energyWeight, link, false);
  }

  /** Creates the place of a node with all rights. */
  public Place(
      String region,
      String site,
      String tier,
      String zone,
      int securityLevel,
      double pricePerGb,
      double energyWeight,
      LinkState link,
      boolean encrypted) {
    this(
        region,
        site,
        tier,
        zone,
        securityLevel,
        pricePerGb,
        energyWeight,
        link,
        encrypted,
        ServingRights.Fixed.ALL);
  }

  /** Returns a copy with the given rights. */
  public Place withRights(ServingRights other) {
    return copyWith(pricePerGb, energyWeight, link, encrypted, other);
  }

  /** Returns a copy with or without an encrypted device. */
  public Place withEncrypted(boolean is) {
    return is == encrypted ? this : copyWith(pricePerGb, energyWeight, link, is, rights);
  }

  /** Returns a copy with the given link state. */
  public Place withLink(LinkState state) {
    return state == link ? this : copyWith(pricePerGb, energyWeight, state, encrypted, rights);
  }

  /** Returns a copy with the given link price. */
  public Place withPrice(double perGb) {
    return copyWith(perGb, energyWeight, link, encrypted, rights);
  }

  /** Returns a copy with the given energy weight. */
  public Place withEnergyWeight(double weight) {
    return copyWith(pricePerGb, weight, link, encrypted, rights);
  }

  private Place copyWith(
      double perGb, double weight, LinkState state, boolean isEncrypted, ServingRights allowed) {
    return new Place(
        region, site, tier, zone, securityLevel, perGb, weight, state, isEncrypted, allowed);
  }
}
