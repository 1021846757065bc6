// Key generation, signing and verification by mbedTLS.
#include "kube32/api/identity/pki.hpp"

#include "kube32/api/identity/x509.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/net/crypto_task.hpp"
#include "kube32/net/tls_support.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::api {

namespace {

// The input and output of one job for the crypto task. Each function returns an mbedTLS code.
struct KeyJob {
    KeyJob() { mbedtls_pk_init(&context); }
    ~KeyJob() { mbedtls_pk_free(&context); }

    int generate() {
        int result = net::generate_key(context);
        result = result != 0 ? result : mbedtls_pk_write_key_pem(&context, output, sizeof output);
        return result != 0
                   ? result
                   : std::min(0, mbedtls_pk_write_pubkey_der(&context, public_key, sizeof public_key));
    }
    int sign() {
        int result = net::parse_key(context, key);
        result = result != 0 ? result : hash_message();
        return result != 0 ? result
                           : mbedtls_pk_sign(&context, hash, digest, digest_bytes, output,
#if MBEDTLS_VERSION_MAJOR >= 3
                                             sizeof output,
#endif
                                             &output_bytes, net::tls_random, nullptr);
    }
    int verify() {
        int result = mbedtls_pk_parse_public_key(&context, as_bytes(key).data(), key.size());
        result = result != 0 ? result : hash_message();
        return result != 0 ? result
                           : mbedtls_pk_verify(&context, hash, digest, digest_bytes,
                                               as_bytes(signature).data(), signature.size());
    }
    int hash_message() {
        const mbedtls_md_info_t *info = mbedtls_md_info_from_type(hash);
        digest_bytes = mbedtls_md_get_size(info);
        return mbedtls_md(info, as_bytes(message).data(), message.size(), digest);
    }

    std::string key, message, signature;
    mbedtls_md_type_t hash = MBEDTLS_MD_SHA256;
    mbedtls_pk_context context;
    uint8_t digest[64];
    size_t digest_bytes = 0;
    uint8_t output[MBEDTLS_PK_SIGNATURE_MAX_SIZE + 256];
    size_t output_bytes = 0;
    uint8_t public_key[91]; // its exact size for P-256
    int code = 0;
};

async::Task<void> run_key_job(async::Loop &loop, const std::shared_ptr<KeyJob> &job, int (KeyJob::*step)()) {
    return net::off_loop(loop, [job, step] { job->code = ((*job).*step)(); });
}

Error key_error(int code) {
    return net::is_out_of_memory(code) ? Error(ErrorKind::memory, "not enough memory to create a certificate")
                                       : net::tls_error("cannot create a certificate", code);
}

async::Task<Result<Certificate>> make_certificate(async::Loop &loop, const KeyPair &authority,
                                                  std::string_view key_id, std::string_view public_key,
                                                  const Subject *subject) {
    std::array<uint8_t, 16> serial;
    platform::random(serial);
    serial[0] = uint8_t(serial[0] % 0x40 + 0x40); // positive, and without a leading zero
    const auto job = std::make_shared<KeyJob>();
    job->key = authority.private_pem;
    job->message = x509::to_be_signed(as_text(serial), subject, public_key, key_id);
    co_await run_key_job(loop, job, &KeyJob::sign);
    if (job->code != 0) {
        co_return key_error(job->code);
    }
    co_return Certificate{x509::certificate_pem(job->message, as_text({job->output, job->output_bytes})),
                          hex(serial)};
}

} // namespace

std::string sha256_hex(std::string_view text) {
    Sha256 hash;
    hash.update(as_bytes(text));
    const auto digest = hash.finish();
    return digest ? hex(*digest) : std::string();
}

async::Task<Result<KeyPair>> generate_key_pair(async::Loop &loop) {
    const auto job = std::make_shared<KeyJob>();
    co_await run_key_job(loop, job, &KeyJob::generate);
    if (job->code != 0) {
        co_return key_error(job->code);
    }
    co_return KeyPair{reinterpret_cast<const char *>(job->output), std::string(as_text(job->public_key))};
}

async::Task<Error> Authority::open(std::string path) {
    if (platform::exists(path)) {
        const platform::KeptFile file(path);
        const std::string_view both = as_text(file.content());
        key_.private_pem = both.substr(0, both.find("-----BEGIN CERTIFICATE"));
        certificate_ = both.substr(key_.private_pem.size());
        const std::string der = x509::from_pem(certificate_, "CERTIFICATE");
        key_.public_key = x509::public_key_of(der);
        key_id_ = x509::key_identifier_of(der);
        const bool is_damaged = key_.public_key.empty() || x509::from_pem(both, "EC PRIVATE KEY").empty();
        co_return is_damaged ? Error::of(ErrorKind::refused, text::identity::damaged, path) : Error();
    }
    auto key = co_await generate_key_pair(loop_);
    if (!key) {
        co_return key.take_error();
    }
    key_ = std::move(*key);
    auto own = co_await make_certificate(loop_, key_, "", key_.public_key, nullptr);
    if (!own) {
        co_return own.take_error();
    }
    certificate_ = std::move(own->pem);
    key_id_ = x509::key_identifier_of(x509::from_pem(certificate_, "CERTIFICATE"));
    co_return platform::keep_file(path, as_bytes(key_.private_pem + certificate_));
}

std::string Authority::fingerprint() const {
    return sha256_hex(x509::from_pem(certificate_, "CERTIFICATE"));
}

async::Task<Result<Certificate>> Authority::issue(std::string_view public_key, const Subject &subject) {
    return make_certificate(loop_, key_, key_id_, public_key, &subject);
}

async::Task<Result<Certificate>> Authority::sign(std::string_view request_pem, const Subject &subject) {
    static constexpr mbedtls_md_type_t hashes[] = {MBEDTLS_MD_SHA256, MBEDTLS_MD_SHA384, MBEDTLS_MD_SHA512};
    const std::string der = x509::from_pem(request_pem, "CERTIFICATE REQUEST");
    x509::Request request;
    Error error = x509::read_request(der, subject, request);
    if (error) {
        co_return std::move(error);
    }
    const auto job = std::make_shared<KeyJob>();
    job->key = request.public_key;
    job->message = request.signed_part;
    job->signature = request.signature;
    job->hash = hashes[request.hash];
    co_await run_key_job(loop_, job, &KeyJob::verify);
    if (job->code != 0) {
        co_return job->code == MBEDTLS_ERR_MPI_ALLOC_FAILED
            ? key_error(job->code)
            : Error::of(ErrorKind::refused, text::identity::request_signature);
    }
    auto certificate = co_await issue(request.public_key, subject);
    co_return std::move(certificate);
}

} // namespace kube32::api
