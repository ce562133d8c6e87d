// swift-tools-version:6.0
import PackageDescription

let package = Package(
    name: "Columba",
    platforms: [.iOS(.v15), .macOS(.v12)],
    products: [.library(name: "Columba", targets: ["Columba"])],
    targets: [
        .target(
            name: "CColumba",
            publicHeadersPath: "public",
            cSettings: [
                .headerSearchPath("."),
                .headerSearchPath("headers"),
                .headerSearchPath("headers/sodium"),
                .headerSearchPath("public/client/include"),
            ]
        ),
        .target(name: "Columba", dependencies: ["CColumba"], resources: [.copy("PrivacyInfo.xcprivacy")]),
    ],
    swiftLanguageModes: [.v6],
    cLanguageStandard: .gnu2x
)
