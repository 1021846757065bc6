"""Which annotations of Ingress controllers count as protections."""

import pytest

from kube32.model.protections import unenforced


def found(annotation):
    key, _, value = annotation.partition("=")
    return list(unenforced("Ingress", {"metadata": {"annotations": {key: value}}}))


@pytest.mark.parametrize(
    "annotation",
    [
        "nginx.ingress.kubernetes.io/auth-url=https://a",
        "nginx.ingress.kubernetes.io/auth-tls-verify-client=on",
        "nginx.ingress.kubernetes.io/denylist-source-range=192.0.2.1",
        "nginx.ingress.kubernetes.io/permanent-redirect=https://a",
        "nginx.ingress.kubernetes.io/server-snippet=deny all;",
        "nginx.ingress.kubernetes.io/limit-rps=1",
        "nginx.org/redirect-to-https=true",
        "nginx.com/jwt-key=a",
        "traefik.ingress.kubernetes.io/router.entrypoints=websecure",
        "traefik.ingress.kubernetes.io/router.tls=true",
        "haproxy-ingress.github.io/allowlist-source-range=192.0.2.1",
        "haproxy.router.openshift.io/ip_whitelist=192.0.2.1",
        "alb.ingress.kubernetes.io/inbound-cidrs=192.0.2.0/24",
        "alb.ingress.kubernetes.io/scheme=internal",
        "appgw.ingress.kubernetes.io/use-private-ip=true",
        "konghq.com/protocols=https",
        "k8s.apisix.apache.org/http-to-https=true",
        "ingress.cilium.io/force-https=enabled",
        "zalando.org/skipper-filter=a",
        "bunkerweb.io/USE_AUTH_BASIC=yes",
        "proxy.example/authorization=a",
        "proxy.example/ip-allowlist=192.0.2.1",
        "nginx.ingress.kubernetes.io/denylist-source-range=0.0.0.0/0",
        "k8s.apisix.apache.org/blocklist-source-range=0.0.0.0/0",
        "service.beta.kubernetes.io/aws-load-balancer-internal=0.0.0.0/0",
    ],
)
def test_a_protection_is_named(annotation):
    assert found(annotation) == [f"metadata.annotations[{annotation.partition('=')[0]}]"]


@pytest.mark.parametrize(
    "annotation",
    [
        "kubernetes.io/ingress.class=nginx",
        "nginx.ingress.kubernetes.io/rewrite-target=/",
        "nginx.ingress.kubernetes.io/proxy-body-size=1m",
        "nginx.ingress.kubernetes.io/backend-protocol=HTTP",
        "nginx.ingress.kubernetes.io/auth-type=",
        "alb.ingress.kubernetes.io/scheme=internet-facing",
        "kubectl.kubernetes.io/last-applied-configuration={}",
        "meta.helm.sh/release-name=auth",
        "example.com/author=a",
        "cert-manager.io/cluster-issuer=a",
        "nginx.ingress.kubernetes.io/whitelist-source-range=0.0.0.0/0",
        "haproxy.org/allow-list=0.0.0.0/0",
        "alb.ingress.kubernetes.io/inbound-cidrs=0.0.0.0/0",
        "service.beta.kubernetes.io/load-balancer-source-ranges=0.0.0.0/0",
    ],
)
def test_other_annotations_are_accepted(annotation):
    assert found(annotation) == []
