// The formats in which a pod reads about TLS, as in kubelet/_sockets/tls_report.py.
#pragma once

#include "kube32/net/tls_details.hpp"

namespace kube32::kubelet {

// Each function stores as much as fits, and returns the whole length.
int32_t report_suite(uint32_t index, MutableBytes into);
int32_t report_cipher(const net::TlsDetails &details, MutableBytes into);
int32_t report_failure(const net::TlsDetails &details, MutableBytes into);
int32_t report_certificate(const net::TlsDetails &details, uint32_t depth, MutableBytes into);

} // namespace kube32::kubelet
