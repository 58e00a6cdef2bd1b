//! Variables that together select one account or server. Half of one side's and half of another's would select the wrong one.

use crate::agents::Provider;

const fn group(keys: &'static [&'static str], endpoints: &'static [&'static str]) -> Provider {
    Provider { keys, endpoints, others: &[] }
}

/// The groups besides those of the coding agents.
pub(super) const SERVICES: &[Provider] = &[
    Provider {
        keys: &[
            "AWS_ACCESS_KEY_ID",
            "AWS_BEARER_TOKEN_*",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN",
            "AWS_CREDENTIAL_EXPIRATION",
            "AWS_SECRET_ACCESS_KEY",
            "AWS_SECURITY_TOKEN",
            "AWS_SESSION_TOKEN",
        ],
        endpoints: &[
            "ANTHROPIC_BEDROCK_BASE_URL",
            "AWS_CONFIG_FILE",
            "AWS_CONTAINER_CREDENTIALS_*",
            "AWS_DEFAULT_PROFILE",
            "AWS_ENDPOINT_URL*",
            "AWS_PROFILE",
            "AWS_ROLE_ARN",
            "AWS_SHARED_CREDENTIALS_FILE",
            "AWS_VAULT",
            "AWS_WEB_IDENTITY_TOKEN_FILE",
        ],
        others: &["AWS_DEFAULT_REGION", "AWS_REGION", "AWS_ROLE_SESSION_NAME"],
    },
    Provider {
        keys: &["CLOUDSDK_AUTH_ACCESS_TOKEN", "GOOGLE_CREDENTIALS", "GOOGLE_OAUTH_ACCESS_TOKEN"],
        endpoints: &[
            "ANTHROPIC_VERTEX_BASE_URL",
            "CLOUDSDK_ACTIVE_CONFIG_NAME",
            "CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE",
            "CLOUDSDK_CONFIG",
            "CLOUDSDK_CORE_ACCOUNT",
            "GOOGLE_APPLICATION_CREDENTIALS",
            "GOOGLE_VERTEX_BASE_URL",
        ],
        others: &["CLOUDSDK_CORE_PROJECT", "GCLOUD_PROJECT", "GOOGLE_CLOUD_*"],
    },
    Provider {
        keys: &["AZURE_CLIENT_CERTIFICATE_PASSWORD", "AZURE_CLIENT_SECRET", "AZURE_PASSWORD"],
        endpoints: &[
            "AZURE_AUTHORITY_HOST",
            "AZURE_CLIENT_CERTIFICATE_PATH",
            "AZURE_CLIENT_ID",
            "AZURE_CONFIG_DIR",
            "AZURE_FEDERATED_TOKEN_FILE",
            "AZURE_TENANT_ID",
            "AZURE_USERNAME",
        ],
        others: &["AZURE_SUBSCRIPTION_ID"],
    },
    group(&["AZURE_OPENAI_AD_TOKEN", "AZURE_OPENAI_API_KEY"], &["AZURE_OPENAI_ENDPOINT"]),
    group(
        &["AZURE_STORAGE_CONNECTION_STRING", "AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN"],
        &["AZURE_STORAGE_ACCOUNT"],
    ),
    group(&["PGPASSWORD"], &["PGHOST", "PGHOSTADDR", "PGPORT", "PGSERVICE", "PGUSER"]),
    group(&["MYSQL_PWD"], &["MYSQL_HOST", "MYSQL_TCP_PORT", "MYSQL_UNIX_PORT"]),
    group(
        &["GH_ENTERPRISE_TOKEN", "GH_TOKEN", "GITHUB_ENTERPRISE_TOKEN", "GITHUB_TOKEN"],
        &["GH_CONFIG_DIR", "GH_HOST"],
    ),
    group(&["GITLAB_TOKEN"], &["GITLAB_HOST"]),
    group(&["HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"], &["HF_ENDPOINT", "HF_TOKEN_PATH"]),
    Provider {
        keys: &["WANDB_API_KEY"],
        endpoints: &["WANDB_BASE_URL"],
        others: &["WANDB_ENTITY"],
    },
    group(
        &["MLFLOW_TRACKING_PASSWORD", "MLFLOW_TRACKING_TOKEN"],
        &["MLFLOW_TRACKING_URI", "MLFLOW_TRACKING_USERNAME"],
    ),
    group(
        &["DATABRICKS_CLIENT_SECRET", "DATABRICKS_TOKEN"],
        &["DATABRICKS_CLIENT_ID", "DATABRICKS_CONFIG_*", "DATABRICKS_HOST"],
    ),
    group(&["TWINE_PASSWORD"], &["TWINE_REPOSITORY*", "TWINE_USERNAME"]),
    group(&["VAULT_TOKEN"], &["VAULT_ADDR", "VAULT_NAMESPACE"]),
    Provider {
        keys: &[],
        endpoints: &["DOCKER_CONTEXT", "DOCKER_HOST"],
        others: &["DOCKER_CERT_PATH", "DOCKER_TLS*"],
    },
    // The values often hold a token, and git refuses to start if the count promises an entry that is missing.
    group(&["GIT_CONFIG_COUNT", "GIT_CONFIG_KEY_*", "GIT_CONFIG_VALUE_*"], &[]),
    // Programs disagree on which spelling wins.
    group(&[], &["ALL_PROXY", "all_proxy"]),
    group(&[], &["HTTP_PROXY", "http_proxy"]),
    group(&[], &["HTTPS_PROXY", "https_proxy"]),
    group(&[], &["NO_PROXY", "no_proxy"]),
];
