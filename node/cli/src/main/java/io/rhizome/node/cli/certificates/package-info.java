// SPDX-License-Identifier: Apache-2.0
/**
 * The command that issues the certificates of nodes. It writes them through {@code policy}, and
 * knows nothing of {@code access}. Start reading at {@link
 * io.rhizome.node.cli.certificates.CertifyCommand}.
 *
 * <p>A renewal: {@code CertifyCommand} -> {@code DueCertificates} -> {@code CertificateBatches} ->
 * {@code CertificateSigner}. Before each batch, {@code DeliveredCertificates} makes room in policy,
 * and {@code HostRecords} keeps the hosts of the certificates that it deletes.
 */
@NullMarked
package io.rhizome.node.cli.certificates;

import org.jspecify.annotations.NullMarked;
