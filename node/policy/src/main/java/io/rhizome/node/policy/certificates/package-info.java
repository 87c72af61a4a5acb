// SPDX-License-Identifier: Apache-2.0
/**
 * The certificates of the client ports, as policy distributes and renews them. Start reading at
 * {@link io.rhizome.node.policy.certificates.PortCertificates}.
 */
@NullMarked
package io.rhizome.node.policy.certificates;

import org.jspecify.annotations.NullMarked;
